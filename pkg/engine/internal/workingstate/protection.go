package workingstate

import "github.com/slipway-cdk/slipway/pkg/state"

// Protected reports whether the deployed stack has termination protection. As in CloudFormation, the setting belongs to the stack, so the
// value of the last deploy counts. app is the setting of the current app, which is used only if no deploy has recorded one.
func (ws *State) Protected(app bool) bool {
	if ws.Persisted == nil {
		return false
	}
	if ws.Persisted.TerminationProtection {
		return true
	}
	switch {
	case ws.Generation != nil && ws.Generation.TerminationProtection != nil:
		return *ws.Generation.TerminationProtection
	case (ws.Generation == nil || ws.Unmatched) && state.HasInstanceStackID(ws.Persisted.Version):
		// Another tool wrote the state, in a format that would have the protection if it were on.
		return false
	}
	return app
}

// Protect records a deploy's termination protection in the state, and returns gen with the same setting.
func (ws *State) Protect(gen state.Generation, on bool) state.Generation {
	if ws.Record.TerminationProtection != on {
		ws.Record.TerminationProtection = on
		ws.Changed = true
	}
	gen.TerminationProtection = &on
	return gen
}
