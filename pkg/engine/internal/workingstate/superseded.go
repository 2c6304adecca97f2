package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// The old resources of replacements are listed twice: in the sidecar, and for cdkd in the state. This file keeps the two lists in step.

// adoptSuperseded adds the old resources of the state to Cleanup. held says whether to add those that only a destroy may delete, or the
// others.
func (ws *State) adoptSuperseded(held bool) {
	if ws.Persisted == nil {
		return
	}

	changed := ws.CleanupChanged
	for _, s := range ws.Persisted.Superseded {
		if s.IsHeld() == held && !physical.SameID(ws.Persisted.Resources[s.LogicalID], s.Resource) {
			ws.AddCleanup(s.LogicalID, s.Resource)
		}
	}
	ws.CleanupChanged = changed
}

// AdoptHeld schedules the deletion of the credentials that cdkd has kept for their readers.
func (ws *State) AdoptHeld() {
	ws.adoptSuperseded(true)
	ws.deletesHeld = true
}

// Held returns the credentials that cdkd has kept for their readers, and that the run does not delete.
func (ws *State) Held() []state.Superseded {
	if ws.deletesHeld {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(ws.Record.Superseded), func(s state.Superseded) bool { return !s.IsHeld() })
}

// storeSuperseded makes the state list the old resources of cleanup, and keeps cdkd's fields of those that it lists already. Remnants and
// retained resources are left out, because cdkd would take them for old resources, which it deletes or returns to.
func (ws *State) storeSuperseded(cleanup []state.OldHalf) {
	stored := ws.Record.Superseded
	list := ws.Held()
	for _, old := range cleanup {
		if old.Remnant || old.Retained {
			continue
		}

		entry := old.Superseded()
		same := func(s state.Superseded) bool {
			return s.LogicalID == old.LogicalID && physical.SameID(s.Resource, old.Resource)
		}
		if at := slices.IndexFunc(stored, same); at >= 0 {
			entry = stored[at]
		}
		list = append(list, entry)
	}

	// An addition alone is not worth a write, since the run that replaces a resource changes the state anyway.
	ws.Changed = ws.Changed || slices.ContainsFunc(stored, func(s state.Superseded) bool {
		return !slices.ContainsFunc(list, func(kept state.Superseded) bool { return kept.Resource == s.Resource })
	})
	if ws.Changed {
		ws.Record.Superseded = list
	}
}
