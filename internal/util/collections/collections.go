// Package collections has the functions on maps and slices that several packages need and the standard library lacks.
package collections

import (
	"maps"
	"slices"
)

// UnionKeys returns the keys that are in either map, sorted.
func UnionKeys[A, B any](a map[string]A, b map[string]B) []string {
	keys := make([]string, 0, len(a))
	for key := range a {
		keys = append(keys, key)
	}
	for key := range b {
		if _, both := a[key]; !both {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// SortUnique sorts the list in place and returns it without duplicates.
func SortUnique(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}

// Omit returns a shallow copy of m without the given keys.
func Omit(m map[string]any, keys ...string) map[string]any {
	out := maps.Clone(m)
	for _, key := range keys {
		delete(out, key)
	}
	return out
}

// AnyList returns the strings as a list of decoded JSON. The result is never nil.
func AnyList(list []string) []any {
	out := make([]any, len(list))
	for i, s := range list {
		out[i] = s
	}
	return out
}
