// Package collections has the functions on maps and slices that several packages need and the standard library lacks.
package collections

import (
	"maps"
	"slices"
)

// UnionKeys returns the keys that are in either map, sorted.
func UnionKeys[A, B any](a map[string]A, b map[string]B) []string {
	keys := slices.AppendSeq(make([]string, 0, len(a)+len(b)), maps.Keys(a))
	return SortUnique(slices.AppendSeq(keys, maps.Keys(b)))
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

// AnyList converts a []string to []any, the type of a decoded JSON array. The result is never nil.
func AnyList(list []string) []any {
	return Map(list, func(s string) any { return s })
}

// Map applies a function to each item of a list, and returns the results in order. The result is never nil.
func Map[T, U any](list []T, convert func(T) U) []U {
	out := make([]U, len(list))
	for i, item := range list {
		out[i] = convert(item)
	}
	return out
}

// Set returns a map in which each item of the list is true. The result is never nil.
func Set[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, item := range list {
		set[item] = true
	}
	return set
}

// Merge returns a new map with the entries of all the given maps. For a key in several maps, the last one wins. The result is never nil.
func Merge[V any](all ...map[string]V) map[string]V {
	merged := map[string]V{}
	for _, m := range all {
		maps.Copy(merged, m)
	}
	return merged
}
