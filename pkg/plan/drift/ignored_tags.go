package drift

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// taggedItems has the list properties whose items hold the resource's own tags in a field Tags. It maps each to the field that identifies
// an item. No schema names these as its tag property.
var taggedItems = map[string]string{"Replicas": "Region", tagSpecifications: "ResourceType"}

// tagSpecifications is the property in which some EC2 types have their tags. An item exists only while it has tags.
const tagSpecifications = "TagSpecifications"

// SkippedTags returns the sorted keys of the ignored tags that the resource or its baseline has.
func (s Subject) SkippedTags(live map[string]any) []string {
	f := s.tagFilter()
	for _, name := range collections.UnionKeys(live, s.ObservedProperties) {
		f.copyProperty(name, live[name], s.ObservedProperties[name])
	}
	return slices.Sorted(maps.Keys(f.seen))
}

// WithoutIgnoredChanges returns a live model in which the ignored tags are as in the baseline.
func (s Subject) WithoutIgnoredChanges(live map[string]any) map[string]any {
	if len(s.IgnoredTags) == 0 || live == nil {
		return live
	}

	f := s.tagFilter()
	out := maps.Clone(live)
	for _, name := range collections.UnionKeys(live, s.ObservedProperties) {
		put(out, name, f.copyProperty(name, live[name], s.ObservedProperties[name]))
	}
	return out
}

// tagFilter copies the ignored tags of a resource between two values of a property. Its methods return a value that has the ignored tags
// of from, and everything else of into. They modify neither.
type tagFilter struct {
	Subject
	// seen has the keys of the ignored tags in the values so far.
	seen map[string]bool
}

func (s Subject) tagFilter() tagFilter { return tagFilter{Subject: s, seen: map[string]bool{}} }

func (f tagFilter) copyProperty(name string, into, from any) any {
	switch {
	case len(f.IgnoredTags) == 0, f.shape().ignored([]string{name}):
		return into
	case f.shape().isTags([]string{name}):
		return f.copyTags(into, from, f.Declared()[name])
	case name == tagSpecifications, f.shape().isReplica([]string{name, "*"}):
		return f.copyItems(name, into, from)
	}
	return into
}

// copyTags takes tags as lists or as maps. declared has the template's tags, which include those of the stack.
func (f tagFilter) copyTags(into, from, declared any) any {
	if isWrapped(into) || isWrapped(from) {
		items := f.copyTags(itemsOf(into), itemsOf(from), itemsOf(declared))
		return map[string]any{"Items": items}
	}

	have := tagsByKey(into)
	wanted := tagsByKey(from)
	own := tagsByKey(objectIn(declared))
	if have == nil || wanted == nil || own == nil {
		return into // A value of an unknown form is compared as a whole.
	}

	merged := maps.Clone(have)
	for _, key := range collections.UnionKeys(have, wanted) {
		if _, isOwn := own[key]; !isOwn && f.ignores(key) {
			f.seen[key] = true
			put(merged, key, wanted[key])
		}
	}
	if text(merged) == text(have) {
		return into
	}
	return tagsLike(merged, into, from)
}

// isWrapped reports whether tags have CloudFront's form, which is an object with a list of Items.
func isWrapped(tags any) bool {
	_, isList := itemsOf(tags).([]any)
	return isList
}

// copyItems copies the tags of each item of a property in taggedItems.
func (f tagFilter) copyItems(name string, into, from any) any {
	id := taggedItems[name]
	partner := func(list any, item map[string]any) map[string]any {
		for _, other := range jsonvalue.Objects(list) {
			if text(other[id]) == text(item[id]) {
				return other
			}
		}
		return nil
	}

	items := jsonvalue.Objects(into)
	if len(items) != len(jsonvalue.Items(into)) {
		return into
	}
	for _, item := range jsonvalue.Objects(from) {
		if name == tagSpecifications && partner(into, item) == nil {
			items = append(items, map[string]any{id: item[id]})
		}
	}

	var out []any
	for _, item := range items {
		tags := f.copyTags(item["Tags"], partner(from, item)["Tags"], partner(f.Declared()[name], item)["Tags"])
		emptied := len(jsonvalue.Items(tags)) == 0 && (len(jsonvalue.Items(item["Tags"])) > 0 || partner(into, item) == nil)
		if name != tagSpecifications || !emptied {
			out = append(out, Overlay(item, map[string]any{"Tags": tags}))
		}
	}
	if into == nil && out == nil {
		return nil
	}
	return append([]any{}, out...)
}

// itemsOf returns the list within tags that have CloudFront's form.
func itemsOf(tags any) any {
	object, _ := tags.(map[string]any)
	return object["Items"]
}

func (f tagFilter) ignores(key string) bool {
	matches := func(pattern string) bool { return texts.MatchesWildcards(pattern, key) }
	return !foreignTag().MatchString(key) && slices.ContainsFunc(f.IgnoredTags, matches)
}
