package asl

import (
	"fmt"
	"strconv"
)

// WithoutTimeout returns a copy of the machine in which the Task state with the given name never times out.
func (m *Machine) WithoutTimeout(name string) *Machine {
	return m.with(name, func(s *state) {
		s.timeout = 0
		s.timeoutPath = nil
	})
}

// WithConcurrencyField returns a copy of the machine in which a field of its input, if present, sets the concurrency of the Map state with
// the given name. That may be more than Step Functions allows.
func (m *Machine) WithConcurrencyField(name, field string) *Machine {
	return m.with(name, func(s *state) { s.concurrencyField = field })
}

// concurrencyFor returns the concurrency of a Map state for its effective input.
func (s *state) concurrencyFor(data any) int {
	if fields, ok := data.(map[string]any); ok && s.concurrencyField != "" {
		if n, err := strconv.Atoi(fmt.Sprint(fields[s.concurrencyField])); err == nil && n > 0 {
			return n
		}
	}
	return s.concurrency
}

// with returns a copy of the machine in which the state with the given name is changed.
func (m *Machine) with(name string, change func(*state)) *Machine {
	changed := *m
	changed.states = m.states.with(name, change)
	return &changed
}

func (s scope) with(name string, change func(*state)) scope {
	states := make(map[string]*state, len(s.states))
	for key, original := range s.states {
		changed := *original
		if changed.name == name {
			change(&changed)
		}
		if changed.processor != nil {
			changed.processor = new(changed.processor.with(name, change))
		}
		states[key] = &changed
	}
	s.states = states
	return s
}
