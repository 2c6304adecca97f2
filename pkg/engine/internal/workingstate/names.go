package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// keepGenerations records which generations of generated names have been used, before the state is saved. It covers the resources that have
// left the state, and the replacements that a rollback has reverted.
func (ws *State) keepGenerations() {
	if ws.Persisted == nil {
		return
	}
	if ws.Record.StackInstanceID == "" {
		ws.keepRetained()
		return
	}
	for id, was := range ws.Persisted.Resources {
		now := ws.Record.Resources[id]
		if now == was {
			continue
		}
		if now == nil {
			ws.Record.Retire(id, was)
			continue
		}
		if high := max(was.NameGeneration, was.NameGenerationHigh); high > max(now.NameGeneration, now.NameGenerationHigh) {
			same := *now
			same.NameGenerationHigh = high
			ws.Record.Resources[id] = &same
		}
	}
}

// KeepNames prepares an earlier version of the state for replacing the current one. It copies which generated names have been used since,
// because the resources with those names may still exist.
func (ws *State) KeepNames(earlier *state.Record) {
	if ws.Persisted == nil || ws.Persisted.StackInstanceID != earlier.StackInstanceID {
		return
	}
	for id, high := range ws.Persisted.RetiredNameGenerations {
		if r := earlier.Resources[id]; r == nil {
			earlier.Retire(id, &state.Resource{NameGeneration: high})
		} else if high > max(r.NameGeneration, r.NameGenerationHigh) {
			r.NameGenerationHigh = high
		}
	}
	(&State{Persisted: ws.Persisted, Record: earlier, Sidecar: ws.Sidecar}).keepGenerations()
}

// keepRetained lists the logical IDs of retained resources in the sidecar, for a state whose format has no name generations.
func (ws *State) keepRetained() {
	for id, was := range ws.Persisted.Resources {
		if ws.Record.Resources[id] == nil && diff.Retained(was.DeletionPolicy) && !slices.Contains(ws.Sidecar.Retained, id) {
			ws.Sidecar.Retained = append(slices.Clone(ws.Sidecar.Retained), id)
			slices.Sort(ws.Sidecar.Retained)
		}
	}
}

// withoutHigh returns an entry without NameGenerationHigh, for comparisons. Save sets that field, so an operation's result may lack it.
func withoutHigh(r *state.Resource) *state.Resource {
	if r == nil || r.NameGenerationHigh == 0 {
		return r
	}
	same := *r
	same.NameGenerationHigh = 0
	return &same
}
