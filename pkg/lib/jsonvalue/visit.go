package jsonvalue

import (
	"iter"
	"maps"
	"slices"
)

// Nodes yields v and every value inside it, each before its contents and in the same order as Map. It also yields the key of each value,
// which is "" for v itself and for the items of a list.
func Nodes(v any) iter.Seq2[string, any] {
	return func(yield func(string, any) bool) { yieldNodes("", v, yield) }
}

func yieldNodes(key string, v any, yield func(string, any) bool) (more bool) {
	if !yield(key, v) {
		return false
	}
	switch v := v.(type) {
	case map[string]any:
		return !slices.ContainsFunc(slices.Sorted(maps.Keys(v)), func(key string) bool { return !yieldNodes(key, v[key], yield) })
	case []any:
		return !slices.ContainsFunc(v, func(item any) bool { return !yieldNodes("", item, yield) })
	}
	return true
}

// Keys yields the keys of every object in v, at any depth. It is cheaper than Nodes, because it visits them in no particular order.
func Keys(v any) iter.Seq[string] {
	return func(yield func(string) bool) { yieldKeys(v, yield) }
}

func yieldKeys(v any, yield func(string) bool) (more bool) {
	switch v := v.(type) {
	case map[string]any:
		for key, field := range v {
			if !yield(key) || !yieldKeys(field, yield) {
				return false
			}
		}
	case []any:
		return !slices.ContainsFunc(v, func(item any) bool { return !yieldKeys(item, yield) })
	}
	return true
}

// Leaves yields the leaves of v. It is cheaper than Walk, because it visits the keys of an object in no particular order.
func Leaves(v any) iter.Seq[any] {
	return func(yield func(any) bool) { Any(v, func(leaf any) bool { return !yield(leaf) }) }
}
