package schema

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/agext/levenshtein"
)

// Suggest returns up to three resource types that are similar to a misspelled name, closest first.
func Suggest(name string) []string { return embedded().Suggest(name) }

// Suggest is like the package-level Suggest, but uses this index.
func (x *Index) Suggest(name string) []string { return closest(name, x.Names(), 3) }

// SuggestProperty returns the property of def that is closest to a misspelled name, or "" if none is close. A nil def means the type's
// top-level properties.
func (t *Type) SuggestProperty(def *Definition, name string) string {
	if def == nil {
		def = &t.Definition
	}
	names := slices.Collect(maps.Keys(def.Properties))
	if found := closest(name, names, 1); len(found) > 0 {
		return found[0]
	}
	return ""
}

// SuggestAttribute returns the attribute that is closest to a misspelled name, or "" if none is close.
func (t *Type) SuggestAttribute(name string) string {
	names := slices.Collect(maps.Keys(t.Attributes))
	if found := closest(name, names, 1); len(found) > 0 {
		return found[0]
	}
	return ""
}

// closest returns the candidates that are most similar to name, by edit distance and ignoring case. It drops candidates that need too many
// edits. The limit is one edit for a name of up to 4 characters, two for up to 14, and one per five characters for a longer name.
func closest(name string, candidates []string, most int) []string {
	type ranked struct {
		name     string
		distance int
	}
	lower := strings.ToLower(name)
	limit := len(lower) / 5
	if len(lower) > 4 {
		limit = max(limit, 2)
	} else {
		limit = max(limit, 1)
	}
	// Don't set the edit distance library's MaxCost option. With that option, the library returns distances that are too small.
	var found []ranked
	for _, candidate := range candidates {
		if difference := len(candidate) - len(lower); difference > limit || -difference > limit {
			continue
		}
		if d := levenshtein.Distance(lower, strings.ToLower(candidate), nil); d <= limit {
			found = append(found, ranked{candidate, d})
		}
	}
	slices.SortFunc(found, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.distance, b.distance), cmp.Compare(a.name, b.name))
	})
	var out []string
	for _, r := range found[:min(most, len(found))] {
		out = append(out, r.name)
	}
	return out
}
