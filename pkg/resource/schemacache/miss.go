// Package schemacache treats the embedded schemas as a cache of a region's CloudFormation registry. It does no I/O, and keeps nothing
// between calls, because the registries of two regions may differ.
//
// A miss is a property, an attribute or a value that an embedded schema does not allow. The planner then reads the type from the registry,
// and extends the embedded schema with it. An addition is what only the extended schema allows. The SDK providers were written for the
// embedded schemas, so Cloud Control sends and reads the additions.
package schemacache

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Kind says what a schema does not allow.
type Kind int

// These are the kinds of miss.
const (
	// Property is an unknown property, at any depth.
	Property Kind = iota + 1
	// Attribute is an unknown attribute.
	Attribute
	// Value is a value that an enumeration lacks.
	Value
	// Limit is a value outside a range or a pattern, or a property that is known only as read-only.
	Limit
)

// Miss is something that a type's schema does not allow, and that a newer schema might. It never has a value, which may be a secret.
type Miss struct {
	Type string
	Kind Kind
	// Path leads to the property or the value. For an attribute, its only element is the name.
	Path []string
}

// MissOf returns the miss that a problem may be. ok is false for a missing property and for a value of the wrong JSON type.
func MissOf(typeName string, p schema.Problem) (m Miss, ok bool) {
	m = Miss{Type: typeName, Path: p.Path}
	switch p.Kind {
	case schema.ProblemUnknown:
		m.Kind = Property
	case schema.ProblemEnum:
		m.Kind = Value
	case schema.ProblemPattern, schema.ProblemRange, schema.ProblemReadOnly:
		m.Kind = Limit
	}
	return m, m.Kind != 0
}

// Deployed returns the misses among properties that are deployed: the unknown properties and, if values is true, the unknown values.
func Deployed(t *schema.Type, properties map[string]any, values bool) (misses []Miss) {
	unchecked := func(v any) bool {
		switch v := v.(type) {
		case map[string]any, []any:
			return false
		case string:
			return !values || strings.Contains(v, "***") || madeup.Is(v)
		}
		return !values
	}
	for _, p := range schema.Validate(t, properties, schema.Options{Lenient: true, Opaque: unchecked}) {
		if m, _ := MissOf(t.Name, p); m.Kind == Property || m.Kind == Value {
			misses = append(misses, m)
		}
	}
	return misses
}

// Date returns the day on which the embedded schemas were read from the registry, such as "2026-12-17".
func Date() string {
	day, _, _ := strings.Cut(schema.Sources().SchemaDate, "T")
	return day
}

// anyItem returns a path with "*" in place of each list index.
func anyItem(path []string) []string {
	general := slices.Clone(path)
	for i, element := range general {
		if texts.IsDigits(element) {
			general[i] = "*"
		}
	}
	return general
}
