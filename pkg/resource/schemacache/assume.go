package schemacache

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// AssumedHeader is set in a request to the sandbox if the plan has extended the schema of its type. Unless the sandbox has a newer schema
// of its own, it then validates the request against the result of Loosened.
const AssumedHeader = "X-Sandbox-Assumed-Schema"

// Assume returns a schema that allows some misses, for the sandbox, which has no registry to ask. Nothing is known about an assumed
// property, so a change of it may need a replacement. A miss of the kind Limit stays.
func Assume(t *schema.Type, misses []Miss) *schema.Type {
	t = clone(t)
	for _, m := range misses {
		switch m.Kind {
		case Attribute:
			t.Attributes[m.Path[0]] = &schema.Property{Kind: schema.KindString}
		case Property:
			for _, def := range owners(t, m.Path) {
				def.Properties[m.Path[len(m.Path)-1]] = &schema.Property{Kind: schema.KindJSON}
			}
			if path := strings.Join(anyItem(m.Path), "/"); !slices.Contains(t.ConditionalCreateOnly, path) {
				t.ConditionalCreateOnly = append(slices.Clip(t.ConditionalCreateOnly), path)
			}
		case Value:
			allowAnyValue(t, m.Path)
		}
	}
	return t
}

// allowAnyValue removes the enumeration of the property that a path ends in. The value may be an item of that property.
func allowAnyValue(t *schema.Type, path []string) {
	for found := false; !found && len(path) > 0; path = path[:len(path)-1] {
		name := path[len(path)-1]
		for _, def := range owners(t, path) {
			if def.Properties[name] != nil {
				def.Properties[name] = withoutEnum(def.Properties[name])
				found = true
			}
		}
	}
}

// owners returns the definitions of the object that has the last element of a path. A union may have several.
func owners(t *schema.Type, path []string) (defs []*schema.Definition) {
	if len(path) == 1 {
		return []*schema.Definition{&t.Definition}
	}
	parent := t.At(path[:len(path)-1])
	if parent == nil {
		return nil
	}
	for _, p := range append([]*schema.Property{parent}, parent.Alternatives...) {
		if def := t.Definitions[p.Ref]; def != nil {
			defs = append(defs, def)
		}
	}
	return defs
}

// Loosened returns a schema that allows every miss that Assume can allow.
func Loosened(t *schema.Type) *schema.Type {
	t = clone(t)
	loosen := func(def *schema.Definition) {
		def.Open = true
		for name, p := range def.Properties {
			def.Properties[name] = withoutEnum(p)
		}
	}
	loosen(&t.Definition)
	for _, def := range t.Definitions {
		loosen(def)
	}
	return t
}

func withoutEnum(of *schema.Property) *schema.Property {
	if of == nil {
		return nil
	}
	p := *of
	p.Enum = nil
	p.Elem = withoutEnum(of.Elem)
	p.Alternatives = nil
	for _, alternative := range of.Alternatives {
		p.Alternatives = append(p.Alternatives, withoutEnum(alternative))
	}
	return &p
}
