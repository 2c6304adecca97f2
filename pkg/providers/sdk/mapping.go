package sdk

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-viper/mapstructure/v2"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Renames lists the fields that the service's API and CloudFormation name differently, apart from capitalization. The key is the field's
// path in CloudFormation, such as "Code/ImageUri" or "Rules/*/Id". The value is the API's name for the last element of that path.
type Renames map[string]string

// Into writes the named properties into an SDK input. Fields are matched by name, ignoring case. Strings are converted to and from numbers
// and booleans as the field requires. A value that has no field in the input is an error, so nothing is silently dropped.
//
// A call without names writes all properties. An empty list that is not nil, such as filtering leaves, writes none. To send only what has
// changed, pass the result of Call.Changes and no names.
func Into(properties map[string]any, input any, renames Renames, names ...string) error {
	chosen := map[string]any{}
	for name, value := range properties {
		if value != nil && (names == nil || slices.Contains(names, name)) {
			chosen[name] = value
		}
	}
	decoder, err := mapstructure.NewDecoder(&mapstructure.DecoderConfig{
		Result: input, WeaklyTypedInput: true, ErrorUnused: true, DecodeHook: decodeHook, DecodeNil: false,
	})
	if err != nil {
		return fmt.Errorf("decoding into %T: %w", input, err)
	}
	if err := decoder.Decode(renamed(chosen, nil, renames)); err != nil {
		return Invalid("the properties can't be sent: " + describe(err))
	}
	return nil
}

// decodeHook parses timestamps, and converts documents and booleans to strings.
func decodeHook(from, to reflect.Type, v any) (any, error) {
	if from.Kind() == reflect.String && to == reflect.TypeFor[time.Time]() {
		text := Text(v)
		if seconds, err := strconv.ParseFloat(text, 64); err == nil {
			return time.UnixMilli(int64(seconds * 1000)).UTC(), nil
		}
		return time.Parse(time.RFC3339, text)
	}
	if to.Kind() == reflect.String && (from.Kind() == reflect.Map || from.Kind() == reflect.Slice) {
		return Document(v)
	}
	if from.Kind() == reflect.Bool && to.Kind() == reflect.String {
		return Text(v), nil
	}
	return v, nil
}

// describe returns a message that says which field could not be converted to the SDK's input. The message does not quote the field's value.
func describe(err error) string {
	var all []string
	var walk func(error)
	walk = func(err error) {
		if list, ok := err.(interface{ Unwrap() []error }); ok {
			for _, e := range list.Unwrap() {
				walk(e)
			}
			return
		}
		if at, ok := errors.AsType[*mapstructure.DecodeError](err); ok {
			if text := at.Unwrap().Error(); strings.HasPrefix(text, "has invalid keys") {
				all = append(all, strings.TrimSpace(at.Name()+" "+text))
				return
			}
			all = append(all, at.Name()+" has the wrong type")
			return
		}
		if next := errors.Unwrap(err); next != nil {
			walk(next)
		}
	}
	walk(err)
	if len(all) == 0 {
		return "they do not fit"
	}
	slices.Sort(all)
	return strings.Join(all, "; ")
}

func renamed(v any, path []string, renames Renames) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, e := range v {
			if e == nil {
				continue
			}
			at := append(path[:len(path):len(path)], k)
			name := k
			if n, ok := renames[strings.Join(at, "/")]; ok {
				name = n
			}
			out[name] = renamed(e, at, renames)
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = renamed(e, append(path[:len(path):len(path)], "*"), renames)
		}
		return out
	}
	return v
}

// From converts an SDK output, or any value that can be encoded as JSON, to the type's CloudFormation properties. It omits empty values and
// fields that the schema does not have.
func From(typeName string, output any, renames Renames) map[string]any {
	t, ok := schema.Lookup(typeName)
	if !ok {
		return map[string]any{}
	}
	raw, err := json.Marshal(output)
	if err != nil {
		return map[string]any{}
	}
	var v map[string]any
	if format.Unmarshal(raw, &v) != nil {
		return map[string]any{}
	}
	s := shaper{t: t, renames: renames}
	return s.object(&t.Definition, v, nil)
}

// shaper converts values to the shapes in a type's schema.
type shaper struct {
	t       *schema.Type
	renames Renames
}

func (s shaper) object(def *schema.Definition, v map[string]any, path []string) map[string]any {
	out := map[string]any{}
	for name, property := range def.Properties {
		at := append(path[:len(path):len(path)], name)
		theirs := name
		if n, ok := s.renames[strings.Join(at, "/")]; ok {
			theirs = n
		}
		for k, e := range v {
			if strings.EqualFold(k, theirs) {
				if shaped := s.value(property, e, at); !empty(shaped) {
					out[name] = shaped
				}
			}
		}
	}
	return out
}

func (s shaper) value(p *schema.Property, v any, path []string) any {
	switch p.Kind {
	case schema.KindObject:
		if def := s.t.Definitions[p.Ref]; def != nil {
			if m, ok := v.(map[string]any); ok {
				return s.object(def, m, path)
			}
		}
	case schema.KindList:
		if list, ok := v.([]any); ok && p.Elem != nil {
			out := make([]any, len(list))
			for i, e := range list {
				out[i] = s.value(p.Elem, e, append(path[:len(path):len(path)], "*"))
			}
			return out
		}
	case schema.KindMap:
		if m, ok := v.(map[string]any); ok && p.Elem != nil {
			out := make(map[string]any, len(m))
			for k, e := range m {
				out[k] = s.value(p.Elem, e, append(path[:len(path):len(path)], k))
			}
			return out
		}
	case schema.KindUnion:
		if m, ok := v.(map[string]any); ok {
			for _, a := range p.Alternatives {
				if a.Kind == schema.KindObject {
					return s.value(a, m, path)
				}
			}
		}
		return Parsed(v)
	case schema.KindJSON:
		return Parsed(v)
	case schema.KindInteger, schema.KindNumber:
		if text, ok := v.(string); ok && text != "" {
			if _, err := strconv.ParseFloat(text, 64); err == nil {
				return json.Number(text)
			}
		}
	case schema.KindBoolean:
		if text, ok := v.(string); ok && text != "" {
			if b, err := strconv.ParseBool(text); err == nil {
				return b
			}
		}
	}
	return v
}

func empty(v any) bool {
	switch v := v.(type) {
	case nil:
		return true
	case string:
		return v == ""
	case map[string]any:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}
	return false
}
