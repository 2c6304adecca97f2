// Package shapes is for tests. It generates the JSON Schemas in cli/schemas from Go types and their comments, and validates documents
// against them. Each schema is kept up to date by a test named TestJSONSchemas, in a package that can access the schema's Go type.
package shapes

import (
	"cmp"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/jsonschema-go/jsonschema"
)

// Schema is a JSON Schema.
type Schema = jsonschema.Schema

// Options hold the schema details that can't be derived from a Go type.
type Options struct {
	// Written is true if users write the document by hand, so any field may be omitted. Closed is true if the schema rejects unknown
	// fields.
	Written, Closed bool
	// Own holds hand-written schemas for the Go types that have custom JSON encoding or decoding.
	Own map[reflect.Type]*Schema
}

// Of returns the JSON Schema of a value's type. If a string type has constants, the schema lists them as examples. It does not make them an
// enum, because later releases may add more.
func Of(t testing.TB, value any, o Options) *Schema {
	t.Helper()
	own := map[reflect.Type]*Schema{
		reflect.TypeFor[time.Time]():       {Type: "string", Format: "date-time"},
		reflect.TypeFor[json.RawMessage](): {},
		reflect.TypeFor[json.Number]():     {Type: "number"},
		reflect.TypeFor[[]byte]():          {Type: "string", ContentEncoding: "base64"},
	}
	maps.Copy(own, o.Own)
	o.Own = own
	s, err := jsonschema.ForType(reflect.TypeOf(value), &jsonschema.ForOptions{TypeSchemas: own})
	if err != nil {
		t.Fatal(err)
	}
	o.describe(t, s, reflect.TypeOf(value))
	neverNull(s)
	return s
}

// OneOrList returns the schema of a string or a list of strings.
func OneOrList() *Schema {
	return &Schema{Types: []string{"string", "array"}, Items: &Schema{Type: "string"}}
}

// MapOf returns the schema of an object whose values all have the same schema.
func MapOf(member *Schema) *Schema { return &Schema{Type: "object", AdditionalProperties: member} }

// describe adds the comments and constants from a type's source code to its schema.
func (o Options) describe(t testing.TB, s *Schema, of reflect.Type) {
	for of.Kind() == reflect.Pointer {
		of = of.Elem()
	}
	if o.Own[of] != nil {
		return
	}
	if p := reflect.PointerTo(of); p.Implements(reflect.TypeFor[json.Marshaler]()) || o.Written && p.Implements(reflect.TypeFor[json.Unmarshaler]()) {
		t.Fatalf("%s has JSON of its own: give its schema in Options.Own", of)
	}
	switch of.Kind() {
	case reflect.String:
		s.Examples = sourceOf(t, of).constants
	case reflect.Slice, reflect.Array:
		o.describe(t, s.Items, of.Elem())
	case reflect.Map:
		s.Type = ""
		s.Types = []string{"null", "object"}
		o.describe(t, s.AdditionalProperties, of.Elem())
	case reflect.Struct:
		o.describeMembers(t, s, of)
	}
}

func (o Options) describeMembers(t testing.TB, s *Schema, of reflect.Type) {
	if !o.Closed {
		s.AdditionalProperties = nil
	}
	if o.Written {
		s.Required = nil
	}
	fields := reflect.VisibleFields(of)
	names := map[string]string{}
	for _, f := range fields {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); !f.Anonymous && f.IsExported() && name != "-" {
			names[f.Name] = cmp.Or(name, f.Name)
		}
	}
	for _, f := range fields {
		member := s.Properties[names[f.Name]]
		owner := of
		if member == nil {
			continue
		}
		if len(f.Index) > 1 {
			owner = of.FieldByIndex(f.Index[:len(f.Index)-1]).Type
		}
		o.describe(t, member, f.Type)
		member.Description = inJSONWords(sourceOf(t, owner).comments[f.Name], names)
		if !slices.Contains(s.Required, names[f.Name]) {
			neverNull(member) // Slipway omits an optional field instead of setting it to null.
		}
	}
}

func neverNull(s *Schema) {
	if len(s.Types) == 2 && s.Types[0] == "null" {
		s.Type = s.Types[1]
		s.Types = nil
	}
}
