package workingstate

import (
	"bytes"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ReasonUnchanged is the reason of an operation that turned out to have nothing to do. Its resource counts as unchanged.
const ReasonUnchanged = "nothing to change"

// applyResult applies the result of one ended operation. It is idempotent: a result that is already in the state changes nothing. If the
// resource's entry is neither the one from before the operation nor the one after it, another tool has written it, and resolveConflict
// merges the two.
//
// again is true if the result has been applied before, so that a different entry can't be this run's. foreign is true if another tool has
// written the state since this run last did.
func (ws *State) applyResult(op runlog.Op, planned plan.Operation, ops map[string]runlog.Op, again, foreign bool) {
	if !again && !runstore.Unchanged(op) {
		ws.keepEarlierSecrets(op)
	}

	switch {
	case op.Status == runlog.OpFailed && op.Unfinished && !retry.Due(op):
		ws.Urgent = true
	case op.Status == runlog.OpFailed, runstore.NotRepeated(op) && op.Stage == retry.StageDeleted:
		changed := ws.Changed
		cleanup := ws.CleanupChanged
		ws.Changed = false
		ws.CleanupChanged = false
		ws.applyFailure(op, planned, again, foreign)
		ws.Urgent = ws.Urgent || ws.Changed || ws.CleanupChanged
		ws.Changed, ws.CleanupChanged = ws.Changed || changed, ws.CleanupChanged || cleanup
		return
	case rollbackLeavesOld(op):
		ws.noteRefusedDelete(op, runstore.Resource(op.Before))
		return
	case op.Status != runlog.OpSucceeded || op.Kind != plan.KindResource:
		return
	}
	before := runstore.Resource(op.Before)
	after := runstore.Resource(op.After)
	switch {
	case op.Role().Old:
		ws.dropCleanupOf(op.LogicalID, before)
		if retains := op.Role().Undo && op.Action == plan.ActionForget; retains && before != nil && !again {
			ws.makeRoomForOrphan(op.LogicalID, before)
			ws.AddOrphan(op.LogicalID, before, op.FinishedAt)
		}
	case planned.Action == plan.ActionDelete || planned.Action == plan.ActionForget:
		ws.applyDelete(op, planned, before, ops[planned.Undoes], again, foreign)
	default:
		// If another tool has restored the earlier entry, the entry alone does not show a conflict. So foreign counts as again.
		ws.applyWrite(op, planned, before, after, again || foreign)
		ws.noteUnstable(op, after)
		if op.Action != plan.ActionRecord && planned.Action != plan.ActionRecord && !runstore.Unchanged(op) && physical.SameID(ws.Record.Resources[op.LogicalID], after) {
			ws.SetDigests(op.LogicalID, op.Masked)
		}
	}
}

// applyDelete removes a resource from the state. undone is the operation that op rolls back, if any. The rollback of a replacement restores
// the old resource, which still exists because a run deletes old resources only after everything else has succeeded.
func (ws *State) applyDelete(op runlog.Op, planned plan.Operation, before *state.Resource, undone runlog.Op, again, foreign bool) {
	var old *state.Resource
	if undone.Action == plan.ActionReplace && undone.Stage != retry.StageDeleted {
		old = runstore.Resource(undone.Before)
	}
	current := ws.Record.Resources[op.LogicalID]
	orphaned := before
	switch {
	case equalResources(current, old):
	case !again && physical.SameID(current, before) && (!foreign || equalResources(current, before) && ws.live(current).Unreadable):
		// After a write by another tool, even an equal entry may be a newer resource with the same name. The case above therefore requires
		// that the live resource can't be read.
		orphaned = current
		ws.set(op, old)
		ws.restoreReplacedSecrets(op.LogicalID, old)
	default:
		ws.resolveConflict(op, planned, before, old)
	}
	if planned.TracksRetained && before != nil && ws.Record.Resources[op.LogicalID] == nil {
		ws.trackRetained(op.LogicalID, before)
	}
	leaves := op.Action == plan.ActionForget && (undone.Action == plan.ActionCreate || old != nil)
	if now := ws.Record.Resources[op.LogicalID]; leaves && orphaned != nil && (now == nil || physical.SameID(now, old)) && !ws.orphaned(op.LogicalID, orphaned) {
		if old != nil {
			ws.makeRoomForOrphan(op.LogicalID, orphaned)
		}
		ws.addOrphan(op.LogicalID, orphaned, op.FinishedAt.UnixMilli())
		ws.Changed = true
	}
}

// orphaned reports whether the state lists a resource as an orphan.
func (ws *State) orphaned(id string, r *state.Resource) bool {
	return slices.ContainsFunc(ws.Record.Orphans, func(o state.Orphan) bool { return o.LogicalID == id && physical.SameID(o.Resource, r) })
}

// addOrphan records a resource that a rollback retains, so that a later deploy can adopt it instead of colliding with its name.
func (ws *State) addOrphan(id string, r *state.Resource, at int64) {
	orphans := slices.DeleteFunc(slices.Clone(ws.Record.Orphans), func(o state.Orphan) bool { return o.LogicalID == id })
	ws.Record.Orphans = append(orphans, state.Orphan{LogicalID: id, OrphanedAt: at, Resource: r})
	if ws.Record.Resources[id] == nil {
		ws.Record.Retire(id, r) // it may never have been saved as a resource, and its name stays taken
	}
}

// applyWrite stores a resource's entry after a create, an update or a replacement.
func (ws *State) applyWrite(op runlog.Op, planned plan.Operation, before, after *state.Resource, again bool) {
	id := op.LogicalID
	current := ws.Record.Resources[id]
	switch {
	case after == nil || equalResources(current, after):
		return
	case !again && equalResources(current, before):
	case !again && before == nil && op.Stage == retry.StageDeleted && op.Action == plan.ActionCreate:
		// AWS had deleted the entry's resource together with another one.
	case !again && current == nil && op.Stage == retry.StageDeleted:
		// An earlier attempt deleted the old resource, and that result has been applied.
	default:
		ws.resolveConflict(op, planned, before, after)
		return
	}
	if before != nil && !physical.SameID(before, after) {
		ws.keepReplacedSecrets(id, before)
		if leavesOld(planned, op, before, after) {
			ws.AddCleanup(id, before)
		} else if planned.TracksRetained && op.Stage != retry.StageDeleted {
			ws.trackRetained(id, before)
		}
	}
	// A resource in use must not be cleaned up. It may have the same name as one that was awaiting deletion.
	ws.dropCleanupOf(id, after)
	ws.Record.Resources[id] = after
	ws.Changed = true
}

// leavesOld reports whether an operation that produced a different resource leaves the old one to be cleaned up. An update does so if the
// service chose to replace the resource, as the handler of a custom resource can
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/crpg-ref-requesttypes-update.html).
func leavesOld(planned plan.Operation, op runlog.Op, before, after *state.Resource) bool {
	switch op.Action {
	case plan.ActionReplace:
		return !planned.Retain && op.Stage != retry.StageDeleted
	case plan.ActionUpdate:
		// A new handler has taken the resource over, whichever ID it returns.
		return after.UpdateReplacePolicy != "Retain" && !customresource.HandlerChanges(before, after.ResourceType, after.Properties)
	case plan.ActionCreate:
		// The state had no such resource when the create was planned. One that another tool has added since must stay tracked.
		return true
	}
	return false
}

// applyFailure applies a failed operation. It records the part of an update that took effect, drops an old resource that was deleted before
// its replacement failed, and tracks a resource that a failed create left behind.
func (ws *State) applyFailure(op runlog.Op, planned plan.Operation, again, foreign bool) {
	before := runstore.Resource(op.Before)
	after := runstore.Resource(op.After)
	ws.invalidateDigests(op)
	ws.noteRefusedDelete(op, before)
	ws.noteStripped(op, before)
	if op.Action == plan.ActionUpdate && !op.After.IsZero() && !op.Unfinished { // A retry has to start from the same entry.
		ws.applyWrite(op, planned, before, after, again || foreign)
		return
	}
	if op.Stage == retry.StageDeleted {
		switch current := ws.Record.Resources[op.LogicalID]; {
		case !physical.SameID(current, before):
		case again:
			ws.resolveConflict(op, planned, before, nil)
		default:
			delete(ws.Record.Resources, op.LogicalID)
			ws.Changed = true
		}
	}
	if op.PhysicalID == "" || (op.Action != plan.ActionCreate && op.Action != plan.ActionReplace) {
		return
	}
	remnant := after
	if remnant == nil {
		// The attempt was abandoned, so only the ID and type of the resource are known.
		remnant = &state.Resource{PhysicalID: op.PhysicalID, ResourceType: op.Type, Properties: map[string]any{}}
	}
	if physical.SameID(ws.Record.Resources[op.LogicalID], remnant) {
		return // a later attempt has created it
	}
	ws.addRemnant(op.LogicalID, remnant)
}

// addRemnant schedules the deletion of a resource that was never in the state. Nothing can depend on it, so it is deleted before the next
// create under its logical ID.
func (ws *State) addRemnant(id string, r *state.Resource) {
	n := len(ws.Cleanup)
	ws.AddCleanup(id, r)
	if len(ws.Cleanup) > n {
		ws.Cleanup[n].Remnant = true
	}
}

// trackRetained adds a retained store to the cleanup list, from which it is only released. It is idempotent.
func (ws *State) trackRetained(id string, r *state.Resource) {
	entry := *r
	entry.UpdateReplacePolicy = "Retain" // Releases up to 0.6.0 go by this policy if the logical ID has left the state.
	n := len(ws.Cleanup)
	ws.AddCleanup(id, &entry)
	if len(ws.Cleanup) > n {
		ws.Cleanup[n].Retained = true
	}
}

// AddCleanup adds a resource to those that await deletion. It is idempotent.
func (ws *State) AddCleanup(id string, r *state.Resource) {
	for _, old := range ws.Cleanup {
		if old.LogicalID == id && physical.SameID(old.Resource, r) {
			return
		}
	}
	ws.Cleanup = append(ws.Cleanup, state.OldHalf{LogicalID: id, Resource: r})
	ws.CleanupChanged = true
}

// DropCleanup removes a resource from those that await deletion.
func (ws *State) DropCleanup(r *state.Resource) { ws.dropCleanupOf("", r) }

// dropCleanupOf is DropCleanup for the resource with a logical ID, or with any if id is empty. The ID matters only for custom resources,
// because a handler may return one physical ID for several of them.
func (ws *State) dropCleanupOf(id string, r *state.Resource) {
	if r == nil {
		return
	}
	n := len(ws.Cleanup)
	ws.Cleanup = slices.DeleteFunc(ws.Cleanup, func(old state.OldHalf) bool {
		return physical.SameID(old.Resource, r) && (id == "" || id == old.LogicalID || !provider.IsCustom(r.ResourceType))
	})
	ws.CleanupChanged = ws.CleanupChanged || len(ws.Cleanup) != n
}

// equalResources compares two entries by their JSON, except for NameGenerationHigh. Two nil entries are equal.
func equalResources(a, b *state.Resource) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	x, errA := format.Marshal(withoutHigh(a))
	y, errB := format.Marshal(withoutHigh(b))
	return errA == nil && errB == nil && bytes.Equal(x, y)
}
