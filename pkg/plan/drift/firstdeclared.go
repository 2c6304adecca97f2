package drift

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// A baseline can't tell a default of AWS from a value that somebody has set before a migration. So the live value of a property counts
// whatever the baseline has, once an update declares that property.

// WithFirstDeclared returns a result of Overwritten, and in it the live values of the properties and fields that the update declares for the
// first time. It uses the baseline for what was not read.
func (s Subject) WithFirstDeclared(w Write, live, overwritten map[string]any) map[string]any {
	t := s.shape()
	values := collections.Merge(overwritten)
	for _, name := range s.Written(w) {
		now := live[name]
		if live == nil || s.Unread[name] != "" {
			now = s.ObservedProperties[name]
		}
		now, _ = s.attached(name, now)
		unset := slices.Contains(s.AlsoRead(), name) && off(now)
		if unset || !slices.Contains(w.Changed, name) || s.setBy(name) != "" {
			continue
		}

		declared := s.Declared()[name]
		known, found := overwritten[name]
		if !found {
			known = declared
		}
		value := t.withFirstDeclared([]string{name}, known, declared, w.Desired[name], now)
		if text(value) == text(known) {
			continue
		}
		if value = s.withoutSurvivors(w, name, value); !t.same(name, declared, value) {
			values[name] = value
		}
	}
	return values
}

// withFirstDeclared returns the known value with the live one wherever only the desired value is declared.
func (s shape) withFirstDeclared(path []string, known, declared, desired, live any) any {
	if desired == nil || s.normalize(path, live) == nil {
		return known
	}
	if known == nil && declared == nil {
		if items, _ := live.([]any); len(items) > 0 && addedByAWS(path, items[0]) {
			live = s.declaredItems(path, live, nil, desired) // AWS lists every setting, and an update leaves the others alone.
		}
		return s.settable(path, live)
	}

	fields, isObject := known.(map[string]any)
	if !isObject {
		return known
	}
	was, _ := declared.(map[string]any)
	is, _ := desired.(map[string]any)
	now, _ := live.(map[string]any)
	fields = maps.Clone(fields)
	for name, field := range is {
		if value := s.withFirstDeclared(below(path, name), fields[name], was[name], field, now[name]); value != nil {
			fields[name] = value
		}
	}
	return fields
}
