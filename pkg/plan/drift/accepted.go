package drift

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// acceptedField is the field of a state entry that has the labels of the accepted values (see place). Without it, an accepted value in the
// baseline could not be told from a default of AWS.
const acceptedField = "slipwayAccepted"

func acceptedLabels(r *state.Resource) []string { return listIn(r, acceptedField) }

// listIn returns the strings in a field of a state entry.
func listIn(r *state.Resource, field string) (list []string) {
	if json.Unmarshal(r.Extra[field], &list) != nil {
		return nil
	}
	return list
}

// setList sets a field of a state entry, or removes it if the list is empty.
func setList(r *state.Resource, field string, list []string) {
	r.Extra = maps.Clone(r.Extra)
	delete(r.Extra, field)
	if len(list) > 0 {
		raw, _ := json.Marshal(list) // Strings can always be encoded.
		r.Extra = collections.Merge(r.Extra, map[string]json.RawMessage{field: raw})
	}
}

// propertyOf returns the name of the property that a label is in.
func propertyOf(label string) string {
	return label[:strings.IndexAny(label+".", ".["+itemOrder)]
}

// hasAccepted reports whether a property has an accepted value.
func (s Subject) hasAccepted(name string) bool {
	return slices.ContainsFunc(acceptedLabels(s.Resource), func(label string) bool { return propertyOf(label) == name })
}

func (s Subject) merger() merger {
	m := merger{shape: s.shape(), accepted: map[string]bool{}, found: map[string][]string{}}
	maps.Copy(m.accepted, collections.Set(acceptedLabels(s.Resource)))
	return m
}

// labelsAfterAccept returns the labels of the accepted values once the live values of some properties are accepted too.
func (s Subject) labelsAfterAccept(live map[string]any, properties []string) []string {
	m := s.merger()
	for _, name := range properties {
		s.mergeProperty(m, name, live[name])
	}
	others := slices.DeleteFunc(acceptedLabels(s.Resource), func(label string) bool { return slices.Contains(properties, propertyOf(label)) })
	return collections.SortUnique(slices.AppendSeq(others, maps.Keys(m.found)))
}

// acceptedValues returns the accepted values in the baseline by their labels.
func (s Subject) acceptedValues() map[string][]string {
	m := s.merger()
	for _, name := range collections.SortUnique(collections.Map(acceptedLabels(s.Resource), propertyOf)) {
		s.mergeProperty(m, name, s.ObservedProperties[name])
	}
	return m.found
}

// forgetOverwritten drops the labels of the accepted values that an update has overwritten, or that the template now declares.
func forgetOverwritten(before, after Subject) {
	labels := acceptedLabels(before.Resource)
	if len(labels) == 0 {
		return
	}
	setList(after.Resource, acceptedField, labels)
	was := before.acceptedValues()
	is := after.acceptedValues()
	setList(after.Resource, acceptedField, slices.DeleteFunc(labels, func(label string) bool {
		return !slices.ContainsFunc(is[label], func(value string) bool { return slices.Contains(was[label], value) })
	}))
}

// RestoreBaseline gives some properties of a resource the baseline and the accepted values of an earlier entry.
func RestoreBaseline(r, earlier *state.Resource, properties []string) {
	if r.ObservedProperties == nil {
		return
	}
	restored := func(label string) bool { return slices.Contains(properties, propertyOf(label)) }
	other := func(label string) bool { return !restored(label) }
	baseline := maps.Clone(r.ObservedProperties)
	for _, name := range properties {
		put(baseline, name, earlier.ObservedProperties[name])
	}
	complete, unread := r.Baseline()
	_, unreadEarlier := earlier.Baseline()
	r.SetBaseline(baseline, complete, append(slices.DeleteFunc(slices.Clone(unread), restored), slices.DeleteFunc(slices.Clone(unreadEarlier), other)...))
	labels := append(slices.DeleteFunc(acceptedLabels(r), restored), slices.DeleteFunc(acceptedLabels(earlier), other)...)
	setList(r, acceptedField, collections.SortUnique(labels))
}
