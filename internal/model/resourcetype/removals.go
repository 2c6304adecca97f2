package resourcetype

import (
	"maps"
	"slices"
	"strings"
)

// Removal says what happens to some settings of a type when they are removed from the template. A property that no Removal names is
// simply removed: it is a grant, a rule, a tag, a variable, a list, a text or a reference, and the resource no longer has it.
type Removal struct {
	Source Source
	// Kept are the settings that keep their values, with spaces between them. A nested one is a path with dots, in which * is
	// each entry of a list or map.
	Kept string
	// Resets has the value that each other setting gets.
	Resets map[string]any
}

// Described is the result of a reset that depends on the resource, in words.
type Described string

type values = map[string]any

// subject names the settings of a removal briefly.
func (r Removal) subject() string {
	settings := slices.AppendSeq(strings.Fields(r.Kept), maps.Keys(r.Resets))
	if len(settings) == 1 {
		return "the removal of " + settings[0]
	}
	return "removed settings"
}

// Kept reports whether a removed setting keeps its value.
func (f *Facts) Kept(path string) bool {
	return slices.ContainsFunc(f.Removals, func(r Removal) bool { return slices.Contains(strings.Fields(r.Kept), path) })
}

// Reset returns the value that a removed setting gets, or nil if it is not reset.
func (f *Facts) Reset(path string) any {
	for _, r := range f.Removals {
		if value := r.Resets[path]; value != nil {
			return value
		}
	}
	return nil
}

// under returns the paths of some members in each of some objects.
func under(objects, members string) string {
	var paths []string
	for object := range strings.FieldsSeq(objects) {
		for member := range strings.FieldsSeq(members) {
			paths = append(paths, object+"."+member)
		}
	}
	return strings.Join(paths, " ")
}

// each returns the same reset for several settings.
func each(value any, settings string) values {
	resets := values{}
	for setting := range strings.FieldsSeq(settings) {
		resets[setting] = value
	}
	return resets
}
