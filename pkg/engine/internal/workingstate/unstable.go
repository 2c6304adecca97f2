package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The sidecar remembers the services and distributions that a run has changed and has not seen stable. It lists their physical IDs, so an
// entry survives a rename, and means nothing to a resource that has taken the same logical ID.

// IsUnseen reports whether a resource of the state has not been seen stable since a run has changed it.
func (ws *State) IsUnseen(logicalID string) bool {
	r := ws.Record.Resources[logicalID]
	if r == nil {
		return false
	}

	for _, users := range ws.Sidecar.InUse { // Releases up to 0.11.0 have stored only these.
		if slices.Contains(users, logicalID) {
			return true
		}
	}
	return ws.remembers(r) || unfinished.Of(r) != nil
}

// UnstableIn returns the sorted logical IDs of the services and distributions that a failed deploy has changed, and that the sidecar does
// not list. Releases up to 0.11.0 have recorded those only in the rollback journal, which does not say whether they have waited.
func (ws *State) UnstableIn(journal *state.Journal) (ids []string) {
	changed := map[string]bool{}
	for _, seg := range journal.Segments {
		for _, op := range seg.Operations {
			changed[op.PhysicalID] = changed[op.PhysicalID] || !ws.Obsolete(seg)
		}
	}

	for id, r := range ws.Record.Resources {
		if changed[r.PhysicalID] && resourcetype.Of(r.ResourceType).ServesOldConfiguration && !ws.remembers(r) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// RememberUnstable adds the result of UnstableIn to the sidecar's list.
func (ws *State) RememberUnstable(logicalIDs []string) {
	for _, id := range logicalIDs {
		ws.rememberUnstable(ws.Record.Resources[id])
	}
}

// CarryUnstable remembers a resource that is about to move here, if source has not seen it stable. source may be the same state.
func (ws *State) CarryUnstable(source *State, logicalID string) {
	if source.IsUnseen(logicalID) {
		ws.rememberUnstable(source.Record.Resources[logicalID])
	}
}

// PostponedFor returns the sorted logical IDs whose delete an earlier deploy has postponed for a resource, unless they are free to keep.
func (ws *State) PostponedFor(logicalID string) (ids []string) {
	for id, users := range ws.Sidecar.InUse {
		r := ws.Record.Resources[id]
		if i := slices.IndexFunc(ws.Cleanup, func(old state.OldHalf) bool { return old.LogicalID == id }); i >= 0 {
			r = ws.Cleanup[i].Resource
		}
		if r != nil && slices.Contains(users, logicalID) && !resourcetype.Of(r.ResourceType).FreeToKeep {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// rememberUnstable records that a resource may still serve its old configuration, if its type does that. r may be nil.
func (ws *State) rememberUnstable(r *state.Resource) {
	if r == nil || !resourcetype.Of(r.ResourceType).ServesOldConfiguration || ws.remembers(r) {
		return
	}
	ws.setUnstable(append(ws.unstable(), r.PhysicalID))
}

// ForgetUnstable forgets the resources that have been seen stable, and those that have left the state.
func (ws *State) ForgetUnstable(seen func(logicalID string) bool) {
	var kept []string
	for id, r := range ws.Record.Resources {
		if ws.remembers(r) && !seen(id) {
			kept = append(kept, r.PhysicalID)
		}
	}
	ws.setUnstable(kept)
}

// noteUnstable remembers the resource of an operation that has ended early. Every result passes here, in a deploy, a rollback and a
// recovery.
func (ws *State) noteUnstable(op runlog.Op, after *state.Resource) {
	if op.Unstable {
		ws.rememberUnstable(after)
	}
}

// remembers reports whether the sidecar lists a resource.
func (ws *State) remembers(r *state.Resource) bool {
	return resourcetype.Of(r.ResourceType).ServesOldConfiguration && slices.Contains(ws.unstable(), r.PhysicalID)
}

// unstable returns the sidecar's list. In place of a damaged one, it returns all resources that the list may have had.
func (ws *State) unstable() []string {
	ids, err := ws.Sidecar.Extensions.Unstable.Read()
	if err == nil {
		return ids
	}

	ids = nil
	for _, r := range ws.Record.Resources {
		if resourcetype.Of(r.ResourceType).ServesOldConfiguration {
			ids = append(ids, r.PhysicalID)
		}
	}
	return ids
}

func (ws *State) setUnstable(ids []string) {
	slices.Sort(ids)

	field := &ws.Sidecar.Extensions.Unstable
	if was, err := field.Read(); err != nil || !slices.Equal(was, ids) {
		field.SetOrClear(ids, len(ids) > 0)
		ws.CleanupChanged = true
	}
}
