package asl

// WithoutTimeout returns a copy of the machine in which the Task state with the given name never times out.
func (m *Machine) WithoutTimeout(name string) *Machine {
	changed := *m
	changed.states = m.states.withoutTimeout(name)
	return &changed
}

func (s scope) withoutTimeout(name string) scope {
	states := make(map[string]*state, len(s.states))
	for key, original := range s.states {
		changed := *original
		if changed.name == name {
			changed.timeout = 0
			changed.timeoutPath = nil
		}
		if changed.processor != nil {
			changed.processor = new(changed.processor.withoutTimeout(name))
		}
		states[key] = &changed
	}
	s.states = states
	return s
}
