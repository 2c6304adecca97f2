package cloudcontrol

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Coerce converts properties to the JSON types in the resource's schema. Templates write numbers and booleans as strings and vice versa, which
// CloudFormation accepts and Cloud Control does not. An object is encoded as JSON where the schema has a string, and nulls are dropped.
// Unknown properties and values that can't be converted are left for the service to reject. The result shares no map or list with props,
// except inside free-form JSON.
func Coerce(typeName string, props map[string]any) map[string]any {
	t := provider.Request{Type: typeName}.Schema()
	return coerceObject(t, t.Properties, props)
}

// desiredModel converts a template's properties to the form that the resource type's Cloud Control handlers expect.
func desiredModel(t *schema.Type, properties map[string]any) map[string]any {
	model := coerceObject(t, t.Properties, properties)
	name := resourcetype.HandlersOf(t.Name).TextValues
	if fields, ok := model[name].(map[string]any); ok {
		texts := maps.Clone(fields)
		for key, value := range fields {
			if text, ok := jsonvalue.FormatScalar(value); ok {
				texts[key] = text
			}
		}
		model[name] = texts
	}
	return model
}

func coerceObject(t *schema.Type, known map[string]*schema.Property, in map[string]any) map[string]any {
	out := make(map[string]any, len(in))
	for k, v := range in {
		if v == nil {
			continue
		}
		out[k] = coerce(t, known[k], v)
	}
	return out
}

func coerce(t *schema.Type, p *schema.Property, v any) any {
	if p == nil {
		return v
	}
	switch p.Kind {
	case schema.KindString:
		return toText(v)
	case schema.KindInteger, schema.KindNumber:
		if s, ok := v.(string); ok {
			if n, ok := jsonvalue.ParseNumber(s); ok {
				return n
			}
		}
	case schema.KindBoolean:
		if s, ok := v.(string); ok {
			switch strings.ToLower(s) {
			case "true":
				return true
			case "false":
				return false
			}
		}
	case schema.KindList:
		if list, ok := v.([]any); ok {
			out := make([]any, 0, len(list))
			for _, item := range list {
				if item != nil {
					out = append(out, coerce(t, p.Elem, item))
				}
			}
			return out
		}
	case schema.KindMap:
		if m, ok := v.(map[string]any); ok {
			out := make(map[string]any, len(m))
			for k, item := range m {
				if item != nil {
					out[k] = coerce(t, p.Elem, item)
				}
			}
			return out
		}
	case schema.KindObject:
		if m, ok := v.(map[string]any); ok {
			if d := t.Definitions[p.Ref]; d != nil {
				return coerceObject(t, d.Properties, m)
			}
		}
	case schema.KindUnion:
		return coerceUnion(t, p, v)
	}
	return v
}

// coerceUnion converts a value whose schema allows several types. It picks the type that the value already has, or else the first type
// that the value can be converted to. Among object types, it prefers a type that has all the value's fields.
func coerceUnion(t *schema.Type, p *schema.Property, v any) any {
	for _, alt := range p.Alternatives {
		if fits(t, alt, v) {
			return coerce(t, alt, v)
		}
	}
	for _, alt := range p.Alternatives {
		if c := coerce(t, alt, v); fits(t, alt, c) {
			return c
		}
	}
	for _, alt := range p.Alternatives {
		if alt.Kind == schema.KindObject || alt.Kind == schema.KindList || alt.Kind == schema.KindMap {
			if _, text := v.(string); !text {
				return coerce(t, alt, v)
			}
		}
	}
	return v
}

// fits reports whether a value has the JSON type of a property. It checks the contents of lists and objects one level deep.
func fits(t *schema.Type, p *schema.Property, v any) bool {
	if p == nil || p.Kind == schema.KindJSON {
		return true
	}
	if p.Kind == schema.KindUnion {
		return slices.ContainsFunc(p.Alternatives, func(alt *schema.Property) bool { return fits(t, alt, v) })
	}
	switch x := v.(type) {
	case string:
		return p.Kind == schema.KindString
	case json.Number:
		return p.Kind == schema.KindInteger || p.Kind == schema.KindNumber
	case bool:
		return p.Kind == schema.KindBoolean
	case []any:
		if p.Kind != schema.KindList {
			return false
		}
		return !slices.ContainsFunc(x, func(item any) bool { return item != nil && !sameShape(p.Elem, item) })
	case map[string]any:
		if p.Kind == schema.KindMap {
			return true
		}
		d := t.Definitions[p.Ref]
		if p.Kind != schema.KindObject {
			return false
		}
		if d == nil || d.Open {
			return true
		}
		for k := range x {
			if d.Properties[k] == nil {
				return false
			}
		}
		return true
	}
	return false
}

// sameShape reports whether a value and a property are both objects, both lists or both scalars.
func sameShape(p *schema.Property, v any) bool {
	if p == nil || p.Kind == schema.KindJSON || p.Kind == schema.KindUnion {
		return true
	}
	switch v.(type) {
	case map[string]any:
		return p.Kind == schema.KindObject || p.Kind == schema.KindMap
	case []any:
		return p.Kind == schema.KindList
	}
	return p.Kind == schema.KindString || p.Kind == schema.KindInteger || p.Kind == schema.KindNumber || p.Kind == schema.KindBoolean
}

func toText(v any) any {
	switch x := v.(type) {
	case json.Number:
		return x.String()
	case bool:
		return strconv.FormatBool(x)
	case map[string]any:
		if s, err := encode(x); err == nil {
			return s
		}
	}
	return v
}
