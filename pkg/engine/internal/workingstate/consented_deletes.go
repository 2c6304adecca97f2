package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// The sidecar remembers the deletes that a deploy had consent for, and has postponed or failed to do. They need no new consent.

// ConsentedDeletes returns the sidecar's list. A damaged one counts as empty, so that a deploy asks again.
func (ws *State) ConsentedDeletes() []state.ConsentedDelete {
	if ws.Sidecar == nil {
		return nil
	}
	return ws.Sidecar.Extensions.ConsentedDeletes.Get()
}

// SetConsentedDeletes replaces the list with those of some deletes that are still to be done, and reports whether it has changed.
func (ws *State) SetConsentedDeletes(deletes []state.ConsentedDelete) bool {
	deletes = slices.DeleteFunc(slices.Clone(deletes), func(d state.ConsentedDelete) bool { return !ws.awaitsDelete(d) })
	if slices.Equal(deletes, ws.ConsentedDeletes()) {
		return false
	}

	ws.Sidecar.Extensions.ConsentedDeletes.SetOrClear(deletes, len(deletes) > 0)
	ws.CleanupChanged = true
	return true
}

// awaitsDelete is false for a resource that is gone, and for one that has stayed in use because its update needed no replacement.
func (ws *State) awaitsDelete(d state.ConsentedDelete) bool {
	if current := ws.Record.Resources[d.LogicalID]; current != nil && current.PhysicalID == d.PhysicalID {
		return d.Removed
	}
	return slices.ContainsFunc(ws.Cleanup, func(old state.OldHalf) bool {
		return old.LogicalID == d.LogicalID && old.Resource.PhysicalID == d.PhysicalID
	})
}
