package workingstate

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The sidecar remembers the deletes that have failed because their resource was in use, so that later deploys don't wait for it again. An
// earlier release keeps the field and may let it go out of date. That costs no more than the retries of one delete.

// DeleteIsExhausted reports whether a run has used up its retries to delete a resource that was in use.
func (ws *State) DeleteIsExhausted(logicalID string, r *state.Resource) bool {
	return slices.ContainsFunc(ws.refusedDeletes(), func(d state.RefusedDelete) bool { return d.Exhausted && d.Names(logicalID, r) })
}

// CleanupWasRefused reports whether a run has tried to delete a resource of the cleanup list, and has found it in use or has given up.
func (ws *State) CleanupWasRefused(logicalID string, r *state.Resource) bool {
	return slices.ContainsFunc(ws.refusedDeletes(), func(d state.RefusedDelete) bool { return d.Old && d.Names(logicalID, r) })
}

// ForgetRefusedDeletes forgets the failed deletes of the resources that have returned to the template.
func (ws *State) ForgetRefusedDeletes(inTemplate func(logicalID string) bool) {
	ws.dropRefusedDeletes(func(d state.RefusedDelete) bool { return !d.Old && inTemplate(d.LogicalID) })
}

// noteRefusedDelete records a failed attempt to delete r, if it was in use or if a rollback has given it up. It is idempotent.
func (ws *State) noteRefusedDelete(op runlog.Op, r *state.Resource) {
	inUse := retry.InUse(op)
	if r == nil || (!inUse && !rollbackLeavesOld(op)) {
		return
	}

	refused := state.RefusedDelete{
		LogicalID: op.LogicalID, Type: r.ResourceType, PhysicalID: r.PhysicalID, Old: op.Role().Old,
		Exhausted: (inUse && !retry.Due(op)) || ws.DeleteIsExhausted(op.LogicalID, r),
	}
	list := ws.refusedDeletes()
	if (!refused.Old && !refused.Exhausted) || slices.Contains(list, refused) {
		return
	}

	list = slices.DeleteFunc(list, func(d state.RefusedDelete) bool { return d.Names(op.LogicalID, r) })
	ws.setRefusedDeletes(append(list, refused))
}

// rollbackLeavesOld reports whether a rollback has failed for good to delete a resource of the cleanup list. The journal then stays, and
// `slipway state rm` has to know that the next rollback does not need that resource. A provider skips a delete whose handler has failed.
func rollbackLeavesOld(op runlog.Op) bool {
	role := op.Role()
	failed := op.Status == runlog.OpFailed && !retry.Due(op)
	skipped := op.Status == runlog.OpSkipped && op.Code == ""
	return role.Old && role.Undo && (failed || skipped)
}

// pruneRefusedDeletes forgets the resources that have left the stack, or have moved between the state and the cleanup list.
func (ws *State) pruneRefusedDeletes() {
	ws.dropRefusedDeletes(func(d state.RefusedDelete) bool {
		if !d.Old {
			return !d.Names(d.LogicalID, ws.Record.Resources[d.LogicalID])
		}
		return !slices.ContainsFunc(ws.Cleanup, func(old state.OldHalf) bool { return d.Names(old.LogicalID, old.Resource) })
	})
}

func (ws *State) dropRefusedDeletes(drop func(state.RefusedDelete) bool) {
	if list := ws.refusedDeletes(); slices.ContainsFunc(list, drop) {
		ws.setRefusedDeletes(slices.DeleteFunc(list, drop))
	}
}

// refusedDeletes returns the sidecar's list. A damaged one counts as empty, so that deletes get all their retries.
func (ws *State) refusedDeletes() []state.RefusedDelete {
	if ws.Sidecar == nil {
		return nil
	}
	return ws.Sidecar.Extensions.RefusedDeletes.Get()
}

func (ws *State) setRefusedDeletes(list []state.RefusedDelete) {
	ws.Sidecar.Extensions.RefusedDeletes.SetOrClear(list, len(list) > 0)
	ws.CleanupChanged = true
}
