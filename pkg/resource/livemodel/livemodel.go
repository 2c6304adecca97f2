// Package livemodel relates the properties of a template to the live model: the properties that Cloud Control reads from a resource and
// applies patches to. The live model lacks write-only properties. A patch therefore can't remove a write-only property, and can't supply a
// write-only property that is also create-only. The planner warns about both cases. The package does no I/O.
package livemodel

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Below returns a copy of path with step appended.
func Below(path []string, step string) []string { return append(slices.Clip(path), step) }

// Without returns a copy of v, the value at path, omitting the parts for which the drop callback returns true. An object or list that
// becomes empty is omitted too. The result is nil if nothing is left.
func Without(v any, path []string, drop func(path []string) bool) any {
	if drop(path) {
		return nil
	}
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, field := range v {
			if kept := Without(field, Below(path, key), drop); kept != nil || field == nil {
				out[key] = kept
			}
		}
		if len(out) == 0 && len(v) > 0 {
			return nil
		}
		return out
	case []any:
		out := make([]any, 0, len(v))
		for i, item := range v {
			if kept := Without(item, Below(path, strconv.Itoa(i)), drop); kept != nil || item == nil {
				out = append(out, kept)
			}
		}
		if len(out) == 0 && len(v) > 0 {
			return nil
		}
		return out
	}
	return v
}

// CreateOnly reports whether Cloud Control rejects a change to the property at path. Only the list of create-only properties in the
// CloudFormation registry schema counts. This differs from schema.Type.Replacement, which uses further sources of information.
func CreateOnly(t *schema.Type, path []string) bool {
	registry := schema.Type{CreateOnly: t.CreateOnly}
	return registry.Replacement(path) == schema.ReplaceAlways
}

// Sendable returns v without the properties that are both write-only and create-only. If an update included such a property, Cloud Control
// would treat it as changed.
func Sendable(t *schema.Type, v any, path []string) any {
	return Without(v, path, func(at []string) bool { return t.IsWriteOnly(at) && CreateOnly(t, at) })
}

// Unsendable returns the dotted paths of the required properties that an update through Cloud Control would lack. These properties are
// write-only, so Cloud Control can't read them. They are also create-only, so a patch can't supply them.
func Unsendable(t *schema.Type, desired map[string]any) []string {
	if len(t.WriteOnly) == 0 {
		return nil
	}
	sendable, _ := Sendable(t, desired, nil).(map[string]any)
	omitted := missing(t, desired)
	return slices.DeleteFunc(missing(t, sendable), func(path string) bool { return slices.Contains(omitted, path) })
}

// ChangedIdentifier returns the parts of the primary identifier that an update changes. An update handler is not allowed to change the
// identifier.
func ChangedIdentifier(t *schema.Type, previous, desired map[string]any) []string {
	return slices.DeleteFunc(slices.Clone(t.PrimaryIdentifier), func(name string) bool {
		was, _ := jsonvalue.FormatScalar(previous[name])
		is, known := jsonvalue.FormatScalar(desired[name])
		return was == is || !known && desired[name] != nil || t.Replacement([]string{name}) != schema.ReplaceNever
	})
}

func missing(t *schema.Type, model map[string]any) []string {
	var paths []string
	for _, problem := range schema.Validate(t, model, schema.Options{Lenient: true}) {
		if problem.Kind == schema.ProblemRequired {
			paths = append(paths, strings.Join(problem.Path, "."))
		}
	}
	return paths
}

// Kept returns the dotted paths of the write-only properties that keep their values although an update removes them from the template. A
// patch can't reset these properties.
func Kept(t *schema.Type, previous, desired map[string]any) []string {
	if len(t.WriteOnly) == 0 {
		return nil
	}
	// Skip properties that only control how the resource is deleted. AWS does not store them, so there is nothing to reset.
	paths := slices.DeleteFunc(removed(t, nil, previous, desired), func(path []string) bool {
		return resourcetype.HandlersOf(t.Name).Resets[strings.Join(path, "/")] != nil || resourcetype.IsDeleteOption(t.Name, path[0])
	})
	return collections.Map(paths, func(path []string) string { return strings.Join(path, ".") })
}

// removed returns the paths of the values that an update removes from the template. It includes only values that Cloud Control never
// returns in a read.
func removed(t *schema.Type, path []string, was, is any) [][]string {
	switch {
	case was == nil:
		return nil
	case Sendable(t, is, path) == nil && len(path) > 0 && Without(was, path, t.IsWriteOnly) == nil && Sendable(t, was, path) != nil:
		return [][]string{path}
	case t.IsWriteOnly(path):
		return nil // The update sends the new value of a write-only property in full, so no part of the old value remains.
	}
	var paths [][]string
	switch was := was.(type) {
	case map[string]any:
		if fields, ok := is.(map[string]any); ok {
			for _, key := range slices.Sorted(maps.Keys(was)) {
				paths = append(paths, removed(t, Below(path, key), was[key], fields[key])...)
			}
		}
	case []any:
		if items, _ := is.([]any); len(items) == len(was) {
			for i := range was {
				paths = append(paths, removed(t, Below(path, strconv.Itoa(i)), was[i], items[i])...)
			}
		}
	}
	return paths
}
