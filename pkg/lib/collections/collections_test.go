package collections

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestCollections(t *testing.T) {
	m := map[string]any{"b": 1, "c": nil}
	for name, c := range map[string]struct{ got, want any }{
		"a key of both maps is listed once": {UnionKeys(m, map[string]int{"c": 1, "a": 2}), []string{"a", "b", "c"}},
		"duplicates need not be adjacent":   {SortUnique([]string{"b", "a", "b"}), []string{"a", "b"}},
		"an absent key can be omitted":      {Omit(m, "b", "z"), map[string]any{"c": nil}},
		"Omit leaves its argument alone":    {m, map[string]any{"b": 1, "c": nil}},
		"a list keeps its order":            {AnyList([]string{"b", "a"}), []any{"b", "a"}},
		"no strings are an empty list":      {AnyList(nil), []any{}},
	} {
		if d := cmp.Diff(c.want, c.got); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}
