package resourcetype

import (
	"slices"
	"strings"
)

// Removal says what an update does with certain settings of a type when the template no longer has them. Each setting either keeps its
// value or is reset.
//
// A property that no Removal lists is simply removed from the resource. Such a property is a grant, a rule, a tag, a variable, a list, a
// text or a reference.
type Removal struct {
	Source Source
	// Kept is a space-separated list of the settings that keep their values. A nested setting is written as a dotted path, in which * matches
	// every entry of a list or map. A ForcedReset overrules this list.
	Kept string
	// Resets lists the settings that are reset when they are removed from the template, with their reset values.
	Resets map[string]any
}

// Described is a value in Removal.Resets that describes the reset value in words. It is used when the actual value depends on the resource.
type Described string

type values = map[string]any

// Kept reports whether a setting keeps its value in AWS after the setting is removed from the template, unless it gets a
// ForcedReset. provider.RemovedSettings knows both.
func (f *Facts) Kept(path string) bool {
	return slices.ContainsFunc(f.Removals, func(r Removal) bool { return slices.Contains(strings.Fields(r.Kept), path) })
}

// KeptOnlyBySDK reports whether the SDK provider keeps a removed setting, and CloudFormation's handler is not known to do the same.
func (f *Facts) KeptOnlyBySDK(path string) bool {
	return f.Kept(path) && !slices.ContainsFunc(f.Removals, func(r Removal) bool {
		return r.Source.OfCloudFormation && slices.Contains(strings.Fields(r.Kept), path)
	})
}

// Reset returns the value that an update gives a setting after the setting is removed from the template. It returns nil if no reset value
// is listed for the setting.
func (f *Facts) Reset(path string) any {
	for _, r := range f.Removals {
		if value := r.Resets[path]; value != nil {
			return value
		}
	}
	return nil
}

// under returns the dotted path of every given field in every given object. The arguments and the result are space-separated lists. For
// example, under("A B", "X") has the paths A.X and B.X.
func under(objects, members string) string {
	var paths []string
	for object := range strings.FieldsSeq(objects) {
		for member := range strings.FieldsSeq(members) {
			paths = append(paths, object+"."+member)
		}
	}
	return strings.Join(paths, " ")
}

// each returns a map that resets all the given settings to the same value.
func each(value any, settings string) values {
	resets := values{}
	for setting := range strings.FieldsSeq(settings) {
		resets[setting] = value
	}
	return resets
}
