package drift

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Accepted returns a copy of the resource whose baseline (the values that drift detection expects) has the current AWS values of the given
// properties. The rest of the baseline is unchanged.
func (s Subject) Accepted(live map[string]any, properties []string) *state.Resource {
	live = s.WithoutIgnoredChanges(live)
	accepted := *s.Resource
	if slices.ContainsFunc(properties, s.comparesCode) {
		RecordCode(&accepted, s.LiveCode)
		properties = slices.DeleteFunc(slices.Clone(properties), s.comparesCode)
	}

	baseline := maps.Clone(s.ObservedProperties)
	if baseline == nil {
		baseline = maps.Clone(live)
	}
	for _, name := range properties {
		put(baseline, name, live[name])
	}
	complete, unread := s.Baseline()
	accepted.SetBaseline(baseline, complete, unread)
	setAcceptedLabels(&accepted, s.labelsAfterAccept(live, properties))
	return &accepted
}

// Completed returns a copy of the resource with its baseline (the values that drift detection expects) marked as complete. From then on, an
// unexpected property in AWS counts as drift. gaps lists the properties that could not be compared. The live value of each Recordable one
// is added to the baseline. Drifted values are not added.
func (s Subject) Completed(live map[string]any, gaps []Gap) *state.Resource {
	live = s.WithoutIgnoredChanges(live)
	completed := *s.Resource
	baseline := map[string]any{}
	complete, _ := s.Baseline()
	for name, was := range s.ObservedProperties {
		// Drop a property that another tool recorded as an expected value, but that Slipway does not read. This function marks the expected
		// values as complete, so drift detection would otherwise report the property as removed.
		_, returned := live[name]
		foreign := !complete && !returned && s.Declared()[name] == nil && s.Unread[name] == "" && !s.knownUnset(name)
		if !foreign || off(s.shape().normalize([]string{name}, was)) {
			baseline[name] = was
		}
	}
	for name, now := range live {
		_, recorded := baseline[name]
		if sent := s.Declared()[name]; !recorded && (sent == nil && !s.knownUnset(name) && off(now) || s.asSent(name, now)) {
			baseline[name] = now
		}
	}
	var unread []string
	for _, gap := range gaps {
		if gap.Recordable {
			put(baseline, gap.Property, live[gap.Property])
		} else if s.Unread[gap.Property] != "" && !s.knownUnset(gap.Property) {
			unread = append(unread, gap.Property)
		}
	}
	completed.SetCompleteBaseline(baseline, unread, s.shape().builtIn().Revision())
	return &completed
}

// Update describes a provider request that reverts drift. It holds the previous and the desired properties.
type Update struct {
	Previous map[string]any `json:"previous"`
	Desired  map[string]any `json:"desired"`
}

// Revert returns the update that restores the given properties to their expected values (the baseline). A provider may send all properties
// to AWS, so the update also includes the other properties. Each of those has the value that was last deployed, or accepted with `drift
// --accept`. A restored property keeps the live values of its ignored tags.
func (s Subject) Revert(live map[string]any, properties []string) Update {
	t := s.shape()
	ignored := s.tagFilter()
	u := Update{Desired: map[string]any{}}
	for name, sent := range s.Declared() {
		u.Desired[name] = sent
		if !slices.Contains(t.CreateOnly, name) && !s.asSent(name, live[name]) {
			put(u.Desired, name, ignored.copyProperty(name, s.baseline(name), nil))
		}
		if s.scaled(name) && live[name] != nil {
			u.Desired[name] = t.settable([]string{name}, live[name])
		}
	}
	u.Previous = maps.Clone(u.Desired)
	for _, name := range properties {
		now := t.settable([]string{name}, live[name])
		want := ignored.copyProperty(name, s.withAdjustedIndexes(name, s.baseline(name), now), now)
		if _, others := s.attached(name, live[name]); len(others) > 0 {
			own, _ := want.([]any)
			want = slices.Concat(own, others)
		}
		put(u.Desired, name, want)
		put(u.Previous, name, now)
	}
	u.Desired = s.keepingLogDelivery(u.Desired, live)
	return u
}

// baseline returns a property's expected value (its baseline) in a form that can be sent to AWS. It returns the template's value instead
// if:
//   - the baseline lacks the property, or has a value that is equivalent to the template's
//   - the baseline value can't be sent, because it is entirely redacted or the property has write-only parts
func (s Subject) baseline(name string) any {
	t := s.shape()
	path := []string{name}
	sent := s.Declared()[name]
	observed, was := s.ObservedProperties[name]
	observed, _ = s.attached(name, observed)
	unread := text(without(path, sent, t.IsWriteOnly)) != text(sent)
	masked := strings.Contains(text(observed), secret.Mask) && text(observed) == text(secret.Masked(observed))
	if !was || unread || masked && sent != nil || s.asSent(name, observed) {
		return sent
	}
	return t.settable(path, observed)
}

// settable returns a live value without the parts that only AWS sets.
func (s shape) settable(path []string, v any) any {
	if list, ok := v.([]any); ok && s.isTags(path) {
		v = slices.DeleteFunc(slices.Clone(list), func(item any) bool {
			tag, _ := item.(map[string]any)
			return foreignTag().MatchString(fmt.Sprint(tag["Key"]))
		})
	}
	return without(path, v, func(at []string) bool {
		return s.IsReadOnly(at) || len(at) == 2 && s.isTags(path) && foreignTag().MatchString(at[1])
	})
}

func without(path []string, v any, drops func([]string) bool) any {
	if drops(path) {
		return nil
	}
	switch v := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for name, field := range v {
			put(out, name, without(below(path, name), field, drops))
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, item := range v {
			out[i] = without(below(path, "*"), item, drops)
		}
		return out
	}
	return v
}

func put(object map[string]any, name string, v any) {
	object[name] = v
	if v == nil {
		delete(object, name)
	}
}
