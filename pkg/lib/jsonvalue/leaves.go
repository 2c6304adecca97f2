package jsonvalue

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// Any reports whether a leaf of v satisfies match. It visits the keys of an object in no particular order.
func Any(v any, match func(leaf any) bool) bool {
	switch v := v.(type) {
	case map[string]any:
		for _, field := range v {
			if Any(field, match) {
				return true
			}
		}
		return false
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return Any(item, match) })
	}
	return match(v)
}

// Contains reports whether any string in v contains the given substring. It does not search the keys of objects.
func Contains(v any, part string) bool {
	return Any(v, func(leaf any) bool {
		text, ok := leaf.(string)
		return ok && strings.Contains(text, part)
	})
}

// Map returns a deep copy of v in which each leaf is replaced by the result of replace(leaf). It visits the keys of an object in sorted
// order. Objects and lists in the copy are never nil.
func Map(v any, replace func(leaf any) any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for _, key := range slices.Sorted(maps.Keys(v)) {
			out[key] = Map(v[key], replace)
		}
		return out
	case []any:
		return collections.Map(v, func(item any) any { return Map(item, replace) })
	}
	return replace(v)
}

// Walk calls the callback for each leaf of v, in the same order as Map. The callback receives path, extended by the keys and indexes that
// lead to the leaf. Walk reuses that slice, so the callback must clone it in order to keep it.
func Walk(v any, path []string, visit func(path []string, leaf any)) {
	switch v := v.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			Walk(v[key], append(path, key), visit)
		}
	case []any:
		for i, item := range v {
			Walk(item, append(path, strconv.Itoa(i)), visit)
		}
	default:
		visit(path, v)
	}
}

// Texts returns the leaves of v that are strings, in the same order as Map.
func Texts(v any) []string {
	var texts []string
	Walk(v, nil, func(_ []string, leaf any) {
		if text, ok := leaf.(string); ok {
			texts = append(texts, text)
		}
	})
	return texts
}
