package drift

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ExtraItems describes the list items of a property that AWS has and the template lacks. They may be somebody else's.
type ExtraItems struct {
	// Paths has the dot-separated paths of the lists. "*" stands for an item of an outer list.
	Paths []string
	// Rest is the live value without the extra items.
	Rest any
	// Overwritten is the part of the live value that an update of the property replaces. It lacks the extra items that the provider
	// leaves alone.
	Overwritten any
}

// extraItems finds the extra items in the live value of a property.
func (s Subject) extraItems(name string, live any) ExtraItems {
	declared := s.Declared()[name]
	if declared == nil && slices.Contains(resourcetype.Of(s.ResourceType).AccessLists, name) {
		declared = []any{}
	}
	t := s.shape()
	path := []string{name}
	extra := ExtraItems{Overwritten: live}
	extra.Rest, extra.Paths = t.withoutExtra(path, declared, live)
	extra.Paths = collections.SortUnique(extra.Paths)
	if items, isList := live.([]any); isList && len(extra.Paths) > 0 && s.changesItemsSingly(name, provider.Route(s.ProvisionedBy)) {
		own := []any{}
		for i, partner := range t.pair(path, jsonvalue.Items(declared), items) {
			if partner != nil {
				own = append(own, items[i])
			}
		}
		extra.Overwritten = own
	}
	return extra
}

// changesItemsSingly reports whether an update of a list property leaves the items alone that no template has had.
func (s Subject) changesItemsSingly(name string, route provider.Route) bool {
	// An index keeps the definitions of its keys.
	ofIndexes := s.isTable() && (name == "GlobalSecondaryIndexes" || name == "AttributeDefinitions")
	if ofIndexes && route == provider.RouteSDK {
		return true
	}
	return s.shape().isTags([]string{name}) || (slices.Contains(itemLists, name) && route != provider.RouteCloudControl)
}

// withoutExtra returns a live value without its extra items, and the paths of the lists that had some.
func (s shape) withoutExtra(path []string, declared, live any) (rest any, paths []string) {
	if declared == nil || s.ignored(path) || s.Replacement(path) == schema.ReplaceAlways {
		return live, nil
	}
	declared = document(declared)
	switch value := document(live).(type) {
	case map[string]any:
		fields := maps.Clone(value)
		wanted, _ := declared.(map[string]any)
		for name, field := range wanted {
			if kept, more := s.withoutExtra(below(path, name), field, value[name]); len(more) > 0 {
				fields[name] = kept
				paths = append(paths, more...)
			}
		}
		rest = fields
	case []any:
		rest, paths = s.listWithoutExtra(path, declared, value)
	}
	if len(paths) == 0 {
		return live, nil
	}
	if _, isText := live.(string); isText {
		encoded, _ := json.Marshal(rest) // It was decoded from JSON.
		return string(encoded), paths
	}
	return rest, paths
}

// listWithoutExtra is withoutExtra for a list. If the list lacks a declared item, an unknown item may be that one with other values, and
// is not extra. Tags, policies and rules are independent of each other, so an unknown one is always extra.
func (s shape) listWithoutExtra(path []string, declared any, live []any) (rest []any, paths []string) {
	wanted := jsonvalue.Items(declared)
	partners := s.pair(path, wanted, live)
	_, isList := declared.([]any)
	independent := isList && len(path) == 1 && (s.isTags(path) || slices.Contains(itemLists, path[0]))
	paired := 0
	for _, partner := range partners {
		if partner != nil {
			paired++
		}
	}
	rest = []any{}
	for i, item := range live {
		switch {
		case partners[i] != nil:
			kept, more := s.withoutExtra(below(path, "*"), partners[i], item)
			rest = append(rest, kept)
			paths = append(paths, more...)
		case addedByAWS(path, item), paired < len(wanted) && !independent:
			rest = append(rest, item)
		default:
			paths = append(paths, strings.Join(path, "."))
		}
	}
	return rest, paths
}

// addedByAWS reports whether an item is a tag that users don't set, a root volume, or a setting that AWS lists with its default.
func addedByAWS(path []string, item any) bool {
	_, isObject := item.(map[string]any)
	return isForeignTag(item) || isRootVolume(item) || (isObject && settings().MatchString(path[len(path)-1]))
}

func isForeignTag(item any) bool {
	fields, _ := item.(map[string]any)
	key, _ := fields["Key"].(string)
	return foreignTag().MatchString(key)
}

// pair returns for each live item the declared item that it stands for, or nil.
func (s shape) pair(path []string, declared, live []any) []any {
	return collections.Map(s.pairIndexes(path, declared, live), func(d int) any {
		if d < 0 {
			return nil
		}
		return declared[d]
	})
}

// pairIndexes is like pair, and returns the index of the declared item, or -1. Closer matches are made first.
func (s shape) pairIndexes(path []string, declared, live []any) []int {
	at := below(path, "*")
	normalized := func(item any) any { return s.normalize(at, item) }
	wanted := collections.Map(declared, normalized)
	have := collections.Map(live, normalized)
	partners := slices.Repeat([]int{-1}, len(live))
	taken := make([]bool, len(declared))
	for _, matches := range []func(d, l int) bool{
		func(d, l int) bool { return jsonvalue.Equal(wanted[d], have[l]) },
		func(d, l int) bool { return sameSpelling.agrees("", wanted[d], have[l]) },
		func(d, l int) bool {
			rest, _ := s.withoutExtra(at, declared[d], live[l])
			return anySpelling.agrees("", wanted[d], normalized(rest))
		},
		func(d, l int) bool { return sameItem(wanted[d], have[l]) },
	} {
		for d := range declared {
			for l := 0; l < len(live) && !taken[d]; l++ {
				if partners[l] < 0 && matches(d, l) {
					partners[l] = d
					taken[d] = true
				}
			}
		}
	}
	return partners
}

// sameItem reports whether two objects are versions of one list item: they have the same name, or differ only in their description.
func sameItem(declared, live any) bool {
	want, _ := declared.(map[string]any)
	have, _ := live.(map[string]any)
	if field := nameField(declared); field != "" {
		return text(want[field]) == text(have[field])
	}
	return len(want) > 1 && anySpelling.agrees("", collections.Omit(want, "Description"), have)
}

// nameField returns the field that has the name of a list's item, or "".
func nameField(item any) string {
	fields, _ := item.(map[string]any)
	for _, field := range []string{"Key", "Id", "Sid", "Name", "PolicyName", "IndexName"} {
		if fields[field] != nil {
			return field
		}
	}
	return ""
}

// ExtraPaths returns the paths of the lists in which an import has found extra items.
func ExtraPaths(r *state.Resource) []string { return r.Extensions.ExtraItems.Get() }

// SetExtraPaths records the paths that ExtraPaths returns.
func SetExtraPaths(r *state.Resource, paths []string) {
	r.Extensions.ExtraItems.SetOrClear(paths, len(paths) > 0)
}

// ExtraAtRisk returns those of ExtraPaths whose extra items an update may remove. The update changes the given properties, and goes
// through the given route.
func (s Subject) ExtraAtRisk(changed []string, route provider.Route) []string {
	return slices.DeleteFunc(ExtraPaths(s.Resource), func(path string) bool {
		name, _, nested := strings.Cut(path, ".")
		if slices.Contains(s.UnsettledProperties, name) {
			return false // The update starts from the live value.
		}
		written := slices.Contains(changed, name) || s.mayBeSentAlong(name, route)
		return !written || (!nested && s.changesItemsSingly(name, route))
	})
}

// mayBeSentAlong reports whether an update of other properties may send a property too.
func (s Subject) mayBeSentAlong(name string, route provider.Route) bool {
	if route == provider.RouteCloudControl {
		return !s.isReturned(name) // Every patch repeats the write-only values.
	}
	return slices.ContainsFunc(resourcetype.Resends, func(r resourcetype.Resend) bool {
		return slices.Contains(strings.Fields(r.Types), strings.TrimPrefix(s.ResourceType, "AWS::")) && slices.Contains(strings.Fields(r.Sends), name)
	})
}

// forgetRemovedExtra drops the paths whose extra items are gone from the live properties, or are declared by now.
func forgetRemovedExtra(extended *schema.Type, r *state.Resource, live map[string]any, unread []string) {
	paths := ExtraPaths(r)
	if len(paths) == 0 {
		return
	}
	c := Subject{Resource: r}.Extended(extended).CompareDeclared(live)
	SetExtraPaths(r, slices.DeleteFunc(paths, func(path string) bool {
		name, _, _ := strings.Cut(path, ".")
		unknown := slices.Contains(unread, name) || c.Has(name, Different) || redacted(r.Properties[name])
		return !unknown && !slices.Contains(c.Extra[name].Paths, path)
	}))
}
