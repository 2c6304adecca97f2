package workingstate

import "github.com/slipway-cdk/slipway/pkg/state"

// Protected reports whether the stack that stands is protected against termination. That belongs to the stack, as on AWS:
// what its last deploy has said counts, and the app at hand only where no deploy has left word of it.
func (l *State) Protected(app bool) bool {
	if l.Stands == nil {
		return false
	}
	if l.Stands.TerminationProtection {
		return true
	}
	switch {
	case l.Generation != nil && l.Generation.TerminationProtection != nil:
		return *l.Generation.TerminationProtection
	case (l.Generation == nil || l.Unmatched) && state.HasInstanceStackID(l.Stands.Version):
		// Another tool has written the record since, and it is one that keeps the protection there.
		return false
	}
	return app
}

// Protect puts down what a deploy says of the stack's protection.
func (l *State) Protect(gen state.Generation, on bool) state.Generation {
	if l.Record.TerminationProtection != on {
		l.Record.TerminationProtection, l.Changed = on, true
	}
	gen.TerminationProtection = &on
	return gen
}
