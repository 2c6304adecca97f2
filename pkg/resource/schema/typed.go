package schema

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Typed returns properties in which strings such as "True" and "5" are booleans and numbers, wherever the schema allows no string.
// CloudFormation accepts both spellings. Every other value stays as it is, and so does a string that can't be converted.
//
// Typed does not modify its argument, and the result shares the unchanged parts with it. t may be nil.
func (t *Type) Typed(properties map[string]any) map[string]any {
	if t == nil {
		return properties
	}

	typed, _ := t.typedFields(properties, func(name string) []*Property { return alternatives(nil, t.Properties[name]) })
	return typed
}

// typed converts a value that may have any of the allowed schemas, none of which is a union.
func (t *Type) typed(allowed []*Property, v any) (_ any, changed bool) {
	// Some properties are an object or free-form JSON, because CloudFormation once had no schema for them. The object's fields count then.
	_, isObject := v.(map[string]any)
	described := isObject && allows(allowed, KindObject)
	if len(allowed) == 0 || (allows(allowed, KindJSON) && !described) {
		return v, false
	}

	switch v := v.(type) {
	case string:
		return typedText(allowed, v)
	case []any:
		return t.typedItems(v, allowed)
	case map[string]any:
		return t.typedFields(v, func(name string) []*Property { return t.fieldSchemas(allowed, name) })
	}
	return v, false
}

func typedText(allowed []*Property, text string) (_ any, changed bool) {
	if allows(allowed, KindString) {
		return text, false
	}

	isTrue := strings.EqualFold(text, "true")
	if allows(allowed, KindBoolean) && (isTrue || strings.EqualFold(text, "false")) {
		return isTrue, true
	}
	if number, ok := jsonvalue.ParseNumber(text); ok && (allows(allowed, KindInteger) || allows(allowed, KindNumber)) {
		return number, true
	}
	return text, false
}

func (t *Type) typedItems(list []any, allowed []*Property) (_ []any, changed bool) {
	var items []*Property
	for _, p := range allowed {
		if p.Kind == KindList {
			items = alternatives(items, p.Elem)
		}
	}

	for i, item := range list {
		converted, differs := t.typed(items, item)
		if !differs {
			continue
		}
		if !changed {
			list = slices.Clone(list)
			changed = true
		}
		list[i] = converted
	}
	return list, changed
}

func (t *Type) typedFields(object map[string]any, schemas func(name string) []*Property) (_ map[string]any, changed bool) {
	out := object
	for name, field := range object {
		converted, differs := t.typed(schemas(name), field)
		if !differs {
			continue
		}
		if !changed {
			out = maps.Clone(object)
			changed = true
		}
		out[name] = converted
	}
	return out, changed
}

// fieldSchemas returns the schemas that a field of an object may have.
func (t *Type) fieldSchemas(allowed []*Property, name string) (found []*Property) {
	for _, p := range allowed {
		if p.Kind == KindMap {
			found = alternatives(found, p.Elem)
		} else if def := t.Definitions[p.Ref]; def != nil {
			found = alternatives(found, def.Properties[name])
		}
	}
	return found
}

// alternatives appends p to list, or its alternatives if it is a union. p may be nil.
func alternatives(list []*Property, p *Property) []*Property {
	if p == nil {
		return list
	}
	if p.Kind != KindUnion {
		return append(list, p)
	}

	for _, alternative := range p.Alternatives {
		list = alternatives(list, alternative)
	}
	return list
}

func allows(allowed []*Property, kind PropertyKind) bool {
	return slices.ContainsFunc(allowed, func(p *Property) bool { return p.Kind == kind })
}
