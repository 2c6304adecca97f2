package drift

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// This file builds the baseline of a resource that Slipway has not created. Its first read may already have changes that somebody has made
// by hand. They must not enter the baseline, or no plan would show that an update overwrites them.

// WithoutAdditions returns live properties without the list items, the keys of free-form maps and the tags that the template lacks.
// Somebody may have typed a secret into one. keys has the sorted paths of the omitted keys, apart from tags.
func (s Subject) WithoutAdditions(live map[string]any) (rest map[string]any, keys []string) {
	t := s.shape()
	rest = maps.Clone(live)
	for name, value := range live {
		path := []string{name}
		if extra := s.extraItems(name, value); len(extra.Paths) > 0 {
			value = extra.Rest
		}
		switch declared := s.Declared()[name]; {
		case t.isTags(path):
			value = withoutExtraTags(declared, value)
		case s.setBy(name) == "":
			var omitted []string
			value, omitted = t.withoutExtraKeys(path, declared, value)
			keys = append(keys, omitted...)
		}
		if live[name] != nil {
			put(rest, name, value)
		}
	}
	return rest, collections.SortUnique(keys)
}

// withoutExtraTags returns a list or a map of tags with only the declared ones and those that users don't set.
func withoutExtraTags(declared, live any) any {
	wanted := tagsByKey(declared)
	isExtra := func(key string) bool { return wanted != nil && wanted[key] == nil && !foreignTag().MatchString(key) }
	switch live := live.(type) {
	case map[string]any:
		kept := maps.Clone(live)
		maps.DeleteFunc(kept, func(key string, _ any) bool { return isExtra(key) })
		return kept
	case []any:
		return slices.DeleteFunc(slices.Clone(live), func(item any) bool {
			fields, _ := item.(map[string]any)
			key, isTag := fields["Key"].(string)
			return isTag && isExtra(key)
		})
	}
	return live
}

// withoutExtraKeys returns a live value without the keys of its free-form maps that the declared value lacks, and their paths. The result
// is nil if an undeclared value has nothing else.
func (s shape) withoutExtraKeys(path []string, declared, live any) (rest any, keys []string) {
	if s.ignored(path) || s.Replacement(path) == schema.ReplaceAlways {
		return live, nil
	}
	if items, isList := live.([]any); isList {
		kept := slices.Clone(items)
		wanted := jsonvalue.Items(declared)
		for l, d := range s.pairAll(path, wanted, items) {
			if d >= 0 {
				var more []string
				kept[l], more = s.withoutExtraKeys(below(path, "*"), wanted[d], items[l])
				keys = append(keys, more...)
			}
		}
		return kept, keys
	}
	fields, isObject := objectIn(live).(map[string]any)
	wanted, isDeclared := objectIn(declared).(map[string]any)
	if !isObject || (declared != nil && !isDeclared) {
		return live, nil
	}
	kept := maps.Clone(fields)
	for name, field := range fields {
		if _, known := wanted[name]; !known && s.onlyUsersAdd(path, name) {
			delete(kept, name)
			keys = append(keys, strings.Join(below(path, name), "."))
		} else if value, more := s.withoutExtraKeys(below(path, name), wanted[name], field); len(more) > 0 {
			put(kept, name, value)
			keys = append(keys, more...)
		}
	}
	switch {
	case len(keys) == 0:
		return live, nil
	case len(kept) == 0 && declared == nil:
		return nil, keys
	}
	return spelledLike(live, kept), keys
}

// onlyUsersAdd reports whether a key of the object at a path can only come from a user: the object is a free-form map, or the key is a
// condition or a principal of a policy. AWS fills maps of settings with their defaults, and may add a Sid or a Resource to a statement.
func (s shape) onlyUsersAdd(path []string, key string) bool {
	p := s.At(path)
	if p != nil && p.Of(schema.KindMap) != nil {
		hasDefaults := settings().MatchString(path[len(path)-1]) || resourcetype.FillsMap(s.Name, path[0])
		return !hasDefaults && !foreignTag().MatchString(key)
	}
	inStatement := (p == nil || p.Kind == schema.KindJSON) && slices.Contains(path, "Statement")
	return inStatement && (key == "Condition" || slices.Contains(path, "Condition") || slices.Contains(path, "Principal"))
}

// AsDeployed returns the live properties as they were after the deploy of the template, as far as that can be known. They lack additions,
// and have the declared value in place of each one that is Different or Missing. AWS's defaults and spellings stay as they were read.
func (s Subject) AsDeployed(live map[string]any) map[string]any {
	t := s.shape()
	deployed, _ := s.WithoutAdditions(live)
	c := s.CompareDeclared(deployed)
	for name, declared := range s.Declared() {
		if c.Has(name, Different, Missing) {
			put(deployed, name, t.restored([]string{name}, declared, deployed[name]))
		}
	}
	return deployed
}

// restored returns a live value with the declared value in each place where the two contradict each other. What can't be changed in place
// has not been changed by hand.
func (s shape) restored(path []string, declared, live any) any {
	unchanged := s.ignored(path) || s.Replacement(path) == schema.ReplaceAlways ||
		anySpelling.agrees(path[len(path)-1], s.normalize(path, declared), s.normalize(path, live))
	if unchanged {
		return live
	}
	wanted, isObject := objectIn(declared).(map[string]any)
	fields, liveIsObject := objectIn(live).(map[string]any)
	items, liveIsList := live.([]any)
	switch {
	case isObject && liveIsObject:
		merged := maps.Clone(fields)
		for name, field := range wanted {
			put(merged, name, s.restored(below(path, name), field, fields[name]))
		}
		return spelledLike(live, merged)
	case liveIsList:
		return s.restoredList(path, jsonvalue.Items(declared), items)
	}
	return without(path, declared, s.IsWriteOnly)
}

// restoredList is restored for a list. It has the declared items in their order, and then those that AWS has added.
func (s shape) restoredList(path []string, declared, live []any) []any {
	partners := s.pairAll(path, declared, live)
	list := []any{}
	for d, item := range declared {
		var found any
		if l := slices.Index(partners, d); l >= 0 {
			found = live[l]
		}
		if value := s.restored(below(path, "*"), item, found); value != nil {
			list = append(list, value)
		}
	}
	for l, item := range live {
		if partners[l] < 0 && addedByAWS(path, item) {
			list = append(list, item)
		}
	}
	return list
}
