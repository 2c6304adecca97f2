// Package drift compares a live resource with its baseline: what was read of it after it was last deployed or, where that has nothing
// to say, what was sent. It is pure, and is given live models whose secrets are masked.
//
// Compared are the tags, what grants access, and the properties that the template gives or the baseline has a value for. A deploy reads no
// more than it needs, so that a baseline lacks a property does not say that the resource did.
package drift

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Difference is one place at which a resource has drifted.
type Difference struct {
	// Path is dotted, and begins with the property. A tag is named by its key.
	Path string `json:"path"`
	// Expected is the value of the baseline, absent where something was added.
	Expected any `json:"expected,omitempty"`
	// Actual is the live value, absent where something was removed.
	Actual any `json:"actual,omitempty"`
}

// Properties are those that differences are in, sorted.
func Properties(found []Difference) []string {
	var list []string
	for _, d := range found {
		name, _, _ := strings.Cut(d.Path, ".")
		list = append(list, name)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Subject is a recorded resource.
type Subject struct {
	*state.Resource
	// Dependents are the resources of its stack that depend on it, and those of others that are AttachedTo it.
	// What they have done to it since is no drift.
	Dependents []*state.Resource
}

func (s Subject) shape() shape {
	t, _ := schema.Lookup(s.ResourceType)
	return shape{cmp.Or(t, &schema.Type{})}
}

// Compare lists the differences, by path.
func (s Subject) Compare(live map[string]any) []Difference {
	var found []Difference
	t, all := s.shape(), map[string]any{}
	maps.Copy(all, live)
	maps.Copy(all, s.ObservedProperties)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		path := []string{name}
		before, _ := s.attached(name, s.ObservedProperties[name])
		own, _ := s.attached(name, live[name])
		sent, was, now := t.plain(path, s.Properties[name]), t.plain(path, before), t.plain(path, own)
		_, observed := s.ObservedProperties[name]
		switch {
		case s.scaled(name), s.asSent(name, own):
		case !observed && sent != nil:
			found = differences(found, name, sent, asFarAs(sent, now))
		case t.isTags(path) && s.ObservedProperties != nil:
			found = differences(found, name, orEmpty(was), orEmpty(now))
		case sent != nil, slices.Contains(grants[s.ResourceType], name), was != nil && now != nil && !slices.Contains(t.CreateOnly, name):
			found = differences(found, name, was, now)
		}
	}
	return found
}

// asSent reports whether a property is exactly what the template says. That is never drift: the baseline may have been read too early,
// or in part.
func (s Subject) asSent(name string, live any) bool {
	t, path := s.shape(), []string{name}
	sent := t.plain(path, s.Properties[name])
	return sent != nil && text(sent) == text(t.plain(path, live))
}

func orEmpty(v any) any {
	if v == nil {
		return map[string]any{}
	}
	return v
}

func differences(found []Difference, path string, was, now any) []Difference {
	a, isObject := was.(map[string]any)
	if b, both := now.(map[string]any); isObject && both {
		all := maps.Clone(a)
		maps.Copy(all, b)
		for _, name := range slices.Sorted(maps.Keys(all)) {
			found = differences(found, path+"."+name, a[name], b[name])
		}
		return found
	}
	// Some readers say false where others say nothing.
	if text(was) == text(now) || was == nil && now == false || was == false && now == nil {
		return found
	}
	return append(found, Difference{Path: path, Expected: was, Actual: now})
}

// asFarAs is a live value as far as what was sent speaks of it: services fill in members, and references have been resolved.
func asFarAs(sent, live any) any {
	switch sent := sent.(type) {
	case string:
		if secret.HasReference(sent) {
			return sent
		}
	case map[string]any:
		if members, ok := live.(map[string]any); ok {
			out := map[string]any{}
			for name, member := range sent {
				out[name] = asFarAs(member, members[name])
			}
			return out
		}
	case []any:
		items, _ := live.([]any)
		lacks := func(want any) bool {
			return !slices.ContainsFunc(items, func(item any) bool { return text(asFarAs(want, item)) == text(want) })
		}
		if len(items) == len(sent) && !slices.ContainsFunc(sent, lacks) {
			return sent
		}
	}
	return live
}

// scaled reports whether a property is left to automatic scaling.
func (s Subject) scaled(name string) bool {
	if !slices.Contains([]string{"DesiredCount", "DesiredCapacity", "ProvisionedThroughput", "ProvisionedConcurrencyConfig"}, name) {
		return false
	}
	return s.Properties[name] == nil || slices.ContainsFunc(s.Dependents, func(r *state.Resource) bool {
		return slices.Contains([]string{"AWS::ApplicationAutoScaling::ScalableTarget", "AWS::AutoScaling::ScalingPolicy", "AWS::AutoScaling::ScheduledAction"}, r.ResourceType)
	})
}
