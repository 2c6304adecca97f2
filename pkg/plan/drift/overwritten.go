package drift

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/ownstack"
)

// Write describes an update in place.
type Write struct {
	// Changed has the top-level properties that the update changes or repeats. Desired has all properties after it.
	Changed []string
	Desired map[string]any
	Route   provider.Route
}

// ChangedProperties returns the top-level properties whose declared values differ from the desired ones.
func (s Subject) ChangedProperties(desired map[string]any) []string {
	desired = s.WithRecordedValues(desired)
	return slices.DeleteFunc(collections.UnionKeys(s.Declared(), desired), func(name string) bool { return text(s.Declared()[name]) == text(desired[name]) })
}

// Written returns the properties whose live values an update may overwrite: the changed ones, and those that its provider sends along. It
// leaves out those that can't drift. It returns none for an update of code alone.
func (s Subject) Written(w Write) []string {
	facts := resourcetype.Of(s.ResourceType)
	if isCustom(s.Resource) || resourcetype.IsStack(s.ResourceType) || s.BaselineRefused() ||
		!slices.ContainsFunc(w.Changed, func(name string) bool { return !slices.Contains(facts.NoSideEffects, name) }) {
		return nil
	}
	names := slices.Clone(w.Changed)
	switch {
	case w.Route == provider.RouteCloudFormation || ownstack.Of(s.Resource) != nil:
		names = slices.AppendSeq(names, maps.Keys(w.Desired)) // Its handler gets all properties.
	case w.Route == provider.RouteCloudControl:
		for name := range w.Desired {
			if s.hasWriteOnly(name) || resourcetype.HandlersOf(s.ResourceType).Redeclares(name, s.ObservedProperties[name], w.Desired) {
				names = append(names, name)
			}
		}
	default:
		names = slices.Concat(names, resourcetype.Resent(s.ResourceType, w.Changed, w.Desired), s.linkedTo(w))
	}
	t := s.shape()
	return slices.DeleteFunc(collections.SortUnique(names), func(name string) bool {
		return t.ignored([]string{name}) || s.scaled(name) || slices.Contains(t.CreateOnly, name) || slices.Contains(s.UnsettledProperties, name)
	})
}

// linkedTo returns the properties that an SDK provider gives the template's value, or none, because they are linked to a changed one. It
// leaves out those that a read only computes.
func (s Subject) linkedTo(w Write) []string {
	t := s.shape()
	if !slices.ContainsFunc(w.Changed, func(name string) bool { return !t.isTags([]string{name}) }) {
		return nil
	}
	replacing, _ := resourcetype.ReplacingOf(s.ResourceType)
	linked := replacing.Following(func(name string) bool { return slices.Contains(w.Changed, name) }, w.Desired)
	return slices.DeleteFunc(linked, func(name string) bool { return slices.Contains(strings.Fields(replacing.Derived), name) })
}

// AlsoReadFor returns the properties that an update is about to set, and that a provider may read only on request.
func (s Subject) AlsoReadFor(w Write) []string {
	_, unread := s.Baseline()
	return slices.DeleteFunc(collections.SortUnique(slices.Concat(s.AlsoRead(), unread)), func(name string) bool {
		return !slices.Contains(w.Changed, name) || s.Declared()[name] != nil || (slices.Contains(itemLists, name) && s.changesItemsSingly(name, w.Route))
	})
}

// Overwritten returns the properties in which an update overwrites drift or an accepted value. Each has its declared value with those
// changes applied, which is nil for a property that was removed. If live is nil, only the accepted values are found.
func (s Subject) Overwritten(w Write, live map[string]any) map[string]any {
	outside := s.Outside(s.Written(w), live)
	for name, value := range outside {
		outside[name] = s.withoutSurvivors(w, name, value)
	}
	return s.withoutDeclared(outside)
}

// Kept returns the paths of the drift that an update sends along with its own changes. Cloud Control does that for every type, and an SDK
// provider if its API replaces a whole configuration.
func (s Subject) Kept(w Write, live map[string]any) (paths []string) {
	if _, replaces := resourcetype.ReplacingOf(s.ResourceType); w.Route != provider.RouteCloudControl && (w.Route != provider.RouteSDK || !replaces) {
		return nil
	}
	t := s.shape()
	changes := func(name string, value any) []string {
		found := differences(nil, name, t.normalize([]string{name}, s.Declared()[name]), t.normalize([]string{name}, value))
		return collections.Map(found, func(d Difference) string { return d.Path })
	}
	found, _ := s.Compare(live)
	overwritten := s.Overwritten(w, live)
	for name, value := range s.Drifted(Properties(found), live) {
		kept := changes(name, value)
		if gone, isWritten := overwritten[name]; isWritten {
			kept = slices.DeleteFunc(kept, func(path string) bool { return slices.Contains(changes(name, gone), path) })
		}
		if !t.isTags([]string{name}) {
			paths = append(paths, kept...)
		}
	}
	return collections.SortUnique(paths)
}

// Outside is like Overwritten, for an update that writes all of the given properties.
func (s Subject) Outside(properties []string, live map[string]any) map[string]any {
	return s.mergeProperties(s.merger(), properties, live)
}

// Drifted is like Outside, and leaves out the accepted values and the ignored tags.
func (s Subject) Drifted(properties []string, live map[string]any) map[string]any {
	m := s.merger()
	m.accepted = nil
	return s.mergeProperties(m, properties, s.WithoutIgnoredChanges(live))
}

func (s Subject) mergeProperties(m merger, properties []string, live map[string]any) map[string]any {
	merged := map[string]any{}
	for _, name := range properties {
		now := s.ObservedProperties[name]
		if live != nil {
			differing, _ := s.compare(name, live)
			if own, _ := s.attached(name, live[name]); len(differing) > 0 || s.asSent(name, own) {
				now = live[name]
			}
		}
		if s.setBy(name) == "" {
			merged[name] = s.mergeProperty(m, name, now)
		}
	}
	return s.withoutDeclared(merged)
}

// mergeProperty returns the declared value of a property with the changes that a live value shows.
func (s Subject) mergeProperty(m merger, name string, live any) any {
	declared := s.Declared()[name]
	was, _ := s.attached(name, s.ObservedProperties[name])
	now, _ := s.attached(name, live)
	return m.merge(placeOf(name), declared, s.withAdjustedIndexes(name, was, declared), s.withAdjustedIndexes(name, now, declared))
}

func (s Subject) withoutDeclared(values map[string]any) map[string]any {
	t := s.shape()
	maps.DeleteFunc(values, func(name string, value any) bool { return t.same(name, s.Declared()[name], value) })
	return values
}

// withoutSurvivors takes the changes that an update leaves alone out of a property's value.
func (s Subject) withoutSurvivors(w Write, name string, value any) any {
	path := []string{name}
	w.Desired = s.WithRecordedValues(w.Desired)
	declared := s.Declared()[name]
	replacing, _ := resourcetype.ReplacingOf(s.ResourceType)
	switch {
	case s.changesItemsSingly(name, w.Route):
		return s.shape().declaredItems(path, value, declared, w.Desired[name])
	case w.Route == provider.RouteCloudControl && !s.hasWriteOnly(name):
		return changedFields(path, value, declared, w.Desired[name], func(at []string) bool {
			p := s.shape().At(at[:len(at)-1])
			return p != nil && p.Kind == schema.KindObject
		})
	case w.Route == provider.RouteSDK && slices.Contains(strings.Fields(replacing.Open), name):
		was, _ := declared.(map[string]any)
		is, _ := w.Desired[name].(map[string]any)
		linked := replacing.Following(func(field string) bool { return text(was[field]) != text(is[field]) }, is)
		return changedFields(path, value, declared, w.Desired[name], func(at []string) bool { return len(at) == 2 && !slices.Contains(linked, at[1]) })
	}
	return value
}

// declaredItems returns a list or a map without the items that neither the earlier template nor the new one has.
func (s shape) declaredItems(path []string, value, declared, desired any) any {
	if byKey, isMap := value.(map[string]any); isMap {
		was, _ := declared.(map[string]any)
		is, _ := desired.(map[string]any)
		byKey = maps.Clone(byKey)
		maps.DeleteFunc(byKey, func(key string, _ any) bool { return was[key] == nil && is[key] == nil })
		return byKey
	}
	items := jsonvalue.Items(value)
	was := s.pairIndexes(path, jsonvalue.Items(declared), items)
	is := s.pairIndexes(path, jsonvalue.Items(desired), items)
	own := []any{}
	for i, item := range items {
		if was[i] >= 0 || is[i] >= 0 {
			own = append(own, item)
		}
	}
	return own
}

// changedFields returns an object in which the fields that an update does not change have their declared values. separate reports whether
// the update sends a field only if it changes.
func changedFields(path []string, value, declared, desired any, separate func([]string) bool) any {
	fields, _ := value.(map[string]any)
	was, _ := declared.(map[string]any)
	is, _ := desired.(map[string]any)
	if fields == nil || was == nil || is == nil {
		return value
	}
	fields = maps.Clone(fields)
	for _, name := range collections.UnionKeys(fields, was) {
		switch at := below(path, name); {
		case !separate(at):
		case text(was[name]) == text(is[name]):
			put(fields, name, was[name])
		default:
			put(fields, name, changedFields(at, fields[name], was[name], is[name], separate))
		}
	}
	return fields
}

// NotTakenOver returns the differences without those whose live value the app has come to declare. desired has the app's properties.
func (s Subject) NotTakenOver(found []Difference, desired map[string]any) []Difference {
	t := s.shape()
	desired = s.WithRecordedValues(desired)
	return slices.DeleteFunc(slices.Clone(found), func(d Difference) bool {
		name, _, _ := strings.Cut(d.Path, ".")
		at := func(properties map[string]any) any {
			return valueAt(t.normalize([]string{name}, properties[name]), strings.TrimPrefix(d.Path, name))
		}
		wanted := at(desired)
		return text(at(s.Declared())) != text(wanted) && (wanted == nil) == (d.Actual == nil) && sameSpelling.agrees("", wanted, d.Actual)
	})
}

// valueAt returns the value at the rest of a Difference's path, such as ".Variables.MODE". A key may contain dots.
func valueAt(v any, rest string) any {
	if rest == "" {
		return v
	}
	fields, _ := v.(map[string]any)
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(fields))) {
		if strings.HasPrefix(rest+".", "."+name+".") {
			return valueAt(fields[name], rest[len(name)+1:])
		}
	}
	return nil
}

// Relevant returns those of the Dependents that a revert has to know.
func (s Subject) Relevant() []*state.Resource {
	return slices.DeleteFunc(slices.Clone(s.Dependents), func(r *state.Resource) bool {
		return len(AttachedTo(r)) == 0 && !resourcetype.Of(r.ResourceType).Scales && s.inputOf(r) == ""
	})
}

// Overlay returns a copy of some properties with other values for some of them. A nil value removes a property.
func Overlay(properties, values map[string]any) map[string]any {
	out := collections.Merge(properties)
	for name, value := range values {
		put(out, name, value)
	}
	return out
}
