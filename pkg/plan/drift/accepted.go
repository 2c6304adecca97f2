package drift

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// acceptedLabels returns the labels of the accepted values (see place).
func acceptedLabels(r *state.Resource) []string { return r.Extensions.Accepted.Get() }

func setAcceptedLabels(r *state.Resource, labels []string) {
	r.Extensions.Accepted.SetOrClear(labels, len(labels) > 0)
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
	setAcceptedLabels(after.Resource, labels)
	was := before.acceptedValues()
	is := after.acceptedValues()
	setAcceptedLabels(after.Resource, slices.DeleteFunc(labels, func(label string) bool {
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
	setAcceptedLabels(r, collections.SortUnique(labels))
}
