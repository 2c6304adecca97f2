package schemacache

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Extend returns an embedded schema with what the registry's schema of the same type allows besides. It changes neither of them.
//
// The registry of a region can be older than the embedded schemas, so nothing is removed. A limit that the registry does not state stays
// too, because cfn-lint takes many limits from the services' API models. The registry decides whether a property is create-only,
// write-only or read-only only if that property is new. All facts about the type as a whole stay.
func Extend(embedded, registry *schema.Type) *schema.Type {
	x := extension{t: clone(embedded), registry: registry, merged: map[[2]string]bool{}}
	x.definition(&x.t.Definition, &registry.Definition)
	for _, name := range slices.Sorted(maps.Keys(registry.Attributes)) {
		x.t.Attributes[name] = x.property(x.t.Attributes[name], registry.Attributes[name])
	}
	nowSettable := func(name string) bool { return embedded.Properties[name] == nil && registry.Properties[name] != nil }
	withNew := func(ours, theirs []string) []string {
		all := slices.Clone(ours)
		for _, path := range theirs {
			elements := strings.Split(path, "/")
			if isNew := nowSettable(elements[0]) || !describes(embedded, elements); isNew && !slices.Contains(all, path) {
				all = append(all, path)
			}
		}
		return all
	}
	x.t.ReadOnly = slices.DeleteFunc(withNew(embedded.ReadOnly, registry.ReadOnly), nowSettable)
	x.t.WriteOnly = withNew(embedded.WriteOnly, registry.WriteOnly)
	x.t.CreateOnly = withNew(embedded.CreateOnly, registry.CreateOnly)
	x.t.ConditionalCreateOnly = withNew(embedded.ConditionalCreateOnly, registry.ConditionalCreateOnly)
	return x.t
}

// describes reports whether a schema has a path, or leaves it to free-form JSON.
func describes(t *schema.Type, path []string) bool {
	for n := len(path); n > 0; n-- {
		if p := t.At(path[:n]); p != nil {
			return n == len(path) || p.Of(schema.KindJSON) != nil
		}
	}
	return false
}

// clone returns a copy of a schema whose definitions and attributes may be changed. It shares each schema.Property and each list.
func clone(t *schema.Type) *schema.Type {
	c := *t
	c.Properties = collections.Merge(t.Properties)
	c.Attributes = collections.Merge(t.Attributes)
	c.Definitions = make(map[string]*schema.Definition, len(t.Definitions))
	for name, def := range t.Definitions {
		c.Definitions[name] = &schema.Definition{Properties: collections.Merge(def.Properties), Required: def.Required, Open: def.Open}
	}
	return &c
}

// extension adds the registry's schema to t. The two name their definitions differently, so it pairs those by their positions.
type extension struct {
	t, registry *schema.Type
	// merged has the pairs of definitions that were visited. A definition may refer to itself.
	merged map[[2]string]bool
}

func (x extension) definition(ours, theirs *schema.Definition) {
	for _, name := range slices.Sorted(maps.Keys(theirs.Properties)) {
		ours.Properties[name] = x.property(ours.Properties[name], theirs.Properties[name])
	}
	// A new property is often an alternative to one that used to be required.
	ours.Required = slices.DeleteFunc(slices.Clone(ours.Required), func(name string) bool {
		return theirs.Properties[name] != nil && !slices.Contains(theirs.Required, name)
	})
}

// property returns the schema of a value that either side allows. Both may be nil.
func (x extension) property(ours, theirs *schema.Property) *schema.Property {
	switch {
	case theirs == nil:
		return ours
	case ours == nil:
		return x.adopt(theirs)
	case theirs.Kind == schema.KindUnion:
		for _, alternative := range theirs.Alternatives {
			ours = x.property(ours, alternative)
		}
		return ours
	case ours.Kind == schema.KindUnion:
		return x.union(ours, theirs)
	case !sameKind(ours, theirs):
		return ours
	}
	p := *ours
	p.Elem = x.property(ours.Elem, theirs.Elem)
	pair := [2]string{ours.Ref, theirs.Ref}
	if a, b := x.t.Definitions[ours.Ref], x.registry.Definitions[theirs.Ref]; a != nil && b != nil && !x.merged[pair] {
		x.merged[pair] = true
		x.definition(a, b)
	}
	if len(p.Enum) > 0 {
		p.Enum = slices.Concat(p.Enum, slices.DeleteFunc(slices.Clone(theirs.Enum), func(v string) bool { return slices.Contains(p.Enum, v) }))
	}
	if p.Pattern != "" && theirs.Pattern != "" && !strings.Contains(p.Pattern, theirs.Pattern) {
		p.Pattern = "(?:" + p.Pattern + ")|(?:" + theirs.Pattern + ")"
	}
	p.Minimum, p.Maximum = lower(p.Minimum, theirs.Minimum), higher(p.Maximum, theirs.Maximum)
	p.MinLength, p.MaxLength = lower(p.MinLength, theirs.MinLength), higher(p.MaxLength, theirs.MaxLength)
	p.MinItems, p.MaxItems = lower(p.MinItems, theirs.MinItems), higher(p.MaxItems, theirs.MaxItems)
	return &p
}

// union extends the alternative that is most like theirs. It adds an object that is like none.
func (x extension) union(ours, theirs *schema.Property) *schema.Property {
	p := *ours
	p.Alternatives = slices.Clone(ours.Alternatives)
	best := -1
	most := 0
	for i, alternative := range p.Alternatives {
		if n := x.likeness(alternative, theirs); n > most {
			best = i
			most = n
		}
	}
	switch {
	case best >= 0:
		p.Alternatives[best] = x.property(p.Alternatives[best], theirs)
	case theirs.Kind == schema.KindObject:
		p.Alternatives = append(p.Alternatives, x.adopt(theirs))
	}
	return &p
}

// likeness counts the fields that two objects share. For other values it is 1 if they are of one kind.
func (x extension) likeness(ours, theirs *schema.Property) (n int) {
	if !sameKind(ours, theirs) {
		return 0
	}
	a := x.t.Definitions[ours.Ref]
	b := x.registry.Definitions[theirs.Ref]
	if a == nil || b == nil {
		return 1
	}
	for name := range b.Properties {
		if a.Properties[name] != nil {
			n++
		}
	}
	return n
}

// adopt returns a property of the registry's schema, and copies the definitions that it refers to.
func (x extension) adopt(theirs *schema.Property) *schema.Property {
	if theirs == nil {
		return nil
	}
	p := *theirs
	p.Elem = x.adopt(theirs.Elem)
	p.Alternatives = nil
	for _, alternative := range theirs.Alternatives {
		p.Alternatives = append(p.Alternatives, x.adopt(alternative))
	}
	if p.Ref == "" {
		return &p
	}
	p.Ref = "registry:" + theirs.Ref
	if def := x.registry.Definitions[theirs.Ref]; def != nil && x.t.Definitions[p.Ref] == nil {
		copied := &schema.Definition{Properties: map[string]*schema.Property{}, Required: def.Required, Open: def.Open}
		x.t.Definitions[p.Ref] = copied
		x.definition(copied, def)
	}
	return &p
}

func sameKind(a, b *schema.Property) bool {
	numeric := func(p *schema.Property) bool { return p.Kind == schema.KindInteger || p.Kind == schema.KindNumber }
	return a.Kind == b.Kind || (numeric(a) && numeric(b))
}

func lower[T int | float64](ours, theirs *T) *T {
	if ours != nil && theirs != nil && *theirs < *ours {
		return theirs
	}
	return ours
}

func higher[T int | float64](ours, theirs *T) *T {
	if ours != nil && theirs != nil && *theirs > *ours {
		return theirs
	}
	return ours
}
