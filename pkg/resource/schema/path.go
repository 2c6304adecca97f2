package schema

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Replacement returns whether changing the property at path replaces the resource. The path consists of property names, map keys, and
// list indices or "*". A create-only path covers everything below it, but not its parents, so callers must compare objects field by
// field and check each leaf that differs.
//
// The result is ReplaceAlways if the registry (createOnlyProperties) or Replacements says so. Otherwise it is ReplaceMaybe if the
// registry (conditionalCreateOnlyProperties) or Replacements says so. All other properties, including unknown ones, are updated in
// place. internal/tools/difforacle/decisions.md explains how Replacements was derived.
func (t *Type) Replacement(path []string) Replacement {
	if anyCovers(t.CreateOnly, path) {
		return ReplaceAlways
	}
	verdict := ReplaceNever
	if anyCovers(t.ConditionalCreateOnly, path) {
		verdict = ReplaceMaybe
	}
	for pattern, stated := range t.Replacements {
		if !covers(pattern, path) {
			continue
		}
		if stated == ReplaceAlways {
			return ReplaceAlways
		}
		verdict = ReplaceMaybe
	}
	return verdict
}

// IsReadOnly reports whether the property at path, or one of its parents, is read-only. Only AWS sets such a property.
func (t *Type) IsReadOnly(path []string) bool { return anyCovers(t.ReadOnly, path) }

// IsWriteOnly reports whether the property at path, or a parent of it, is never read back.
func (t *Type) IsWriteOnly(path []string) bool { return anyCovers(t.WriteOnly, path) }

func anyCovers(patterns []string, path []string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return covers(pattern, path) })
}

// covers reports whether path equals pattern or lies below it. "*" on either side matches any element.
func covers(pattern string, path []string) bool {
	for _, element := range path {
		head, rest, more := strings.Cut(pattern, "/")
		if head != element && head != "*" && element != "*" {
			return false
		}
		if !more {
			return true
		}
		pattern = rest
	}
	return false
}

// At returns the schema of the property at path, such as ["Tags", "*", "Key"]. It returns nil if the path is empty, unknown or inside
// free-form JSON. If a property allows several schemas, At uses the first that has the path. It also finds read-only attributes, because
// Cloud Control returns them together with the properties.
func (t *Type) At(path []string) *Property {
	if len(path) == 0 {
		return nil
	}
	if p := t.Properties[path[0]]; p != nil {
		if found := t.below(p, path[1:]); found != nil {
			return found
		}
	}
	// The path is not among the writable properties, so look among the attributes. Their names are dotted, and may start with the name of a
	// writable property, as in "MetadataConfiguration.Destination". Try each prefix of the path as such a name.
	for n := len(path); n > 0; n-- {
		if p := t.Attributes[strings.Join(path[:n], ".")]; p != nil {
			if found := t.below(p, path[n:]); found != nil {
				return found
			}
		}
	}
	return nil
}

func (t *Type) below(p *Property, path []string) *Property {
	if p == nil || len(path) == 0 {
		return p
	}
	switch p.Kind {
	case KindList:
		if path[0] == "*" || texts.IsDigits(path[0]) {
			return t.below(p.Elem, path[1:])
		}
	case KindMap:
		return t.below(p.Elem, path[1:])
	case KindObject:
		if def := t.Definitions[p.Ref]; def != nil {
			return t.below(def.Properties[path[0]], path[1:])
		}
	case KindUnion:
		for _, alternative := range p.Alternatives {
			if found := t.below(alternative, path); found != nil {
				return found
			}
		}
	}
	return nil
}

// Of returns the schema that p gives for one kind of JSON value, such as KindList. That is p itself if p has that kind. If p allows several
// kinds of value, it is the first of p.Alternatives that has the kind. Otherwise, or if p is nil, Of returns nil.
func (p *Property) Of(kind PropertyKind) *Property {
	if p == nil || p.Kind == kind {
		return p
	}
	for _, alternative := range p.Alternatives {
		if found := alternative.Of(kind); found != nil {
			return found
		}
	}
	return nil
}

// RefPaths returns the properties or attributes that make up the value of Ref. Their values are joined with "|", unless the type has a
// RefTemplate. If the result is empty, Ref returns the physical ID.
func (t *Type) RefPaths() []string {
	if t.RefTemplate != "" {
		var out []string
		for _, rest := range strings.Split(t.RefTemplate, "${")[1:] {
			path, _, _ := strings.Cut(rest, "}")
			out = append(out, path)
		}
		return out
	}
	if t.RefProperty != "" {
		return []string{t.RefProperty}
	}
	return t.RefIdentifier
}

// AttributeFollows lists the properties whose update changes the named attribute. "*" means any property. An attribute also changes with
// the property of the same name, but the result does not list that property.
func (t *Type) AttributeFollows(name string) []string {
	for {
		if by := t.ChangedBy[name]; by != nil {
			return by
		}
		end := strings.LastIndexByte(name, '.')
		if end < 0 {
			return nil
		}
		name = name[:end]
	}
}

// IsAttribute reports whether Fn::GetAtt can read name: "Arn", "Endpoint.Address".
func (t *Type) IsAttribute(name string) bool { return t.Attribute(name) != nil }

// Attribute returns the schema of an Fn::GetAtt attribute, or nil if it is unknown. A dotted name selects a field of an object, or an
// output of a nested stack or provisioned product ("Outputs.VpcId"). Any name is valid for a custom resource, whose handler defines the
// attributes, and for a type that a transform replaces.
func (t *Type) Attribute(name string) *Property {
	if p := t.Attributes[name]; p != nil {
		return p
	}
	if resourcetype.IsCustom(t.Name) || t.Transform != "" {
		return &Property{Kind: KindJSON}
	}
	if output, found := strings.CutPrefix(name, "Outputs."); found && resourcetype.Of(t.Name).HasOutputs && output != "" {
		return &Property{Kind: KindString}
	}
	segments := strings.Split(name, ".")
	if p := t.Properties[segments[0]]; p != nil && t.PropertiesReadable && !t.IsWriteOnly(segments) {
		return t.below(p, segments[1:])
	}
	for n := len(segments) - 1; n > 0; n-- {
		p := t.Attributes[strings.Join(segments[:n], ".")]
		if p == nil {
			continue
		}
		if found := t.below(p, segments[n:]); found != nil {
			return found
		}
	}
	return nil
}
