package workingstate

import (
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Leftovers returns the resources that earlier runs have left awaiting deletion, for the plan.
func (ws *State) Leftovers() []plan.Leftover {
	var out []plan.Leftover
	for _, old := range ws.Cleanup {
		out = append(out, plan.Leftover{
			LogicalID: old.LogicalID, Type: old.Resource.ResourceType, PhysicalID: old.Resource.PhysicalID,
			Dependencies: old.Resource.Dependencies, Policy: old.Resource.UpdateReplacePolicy, RunID: old.RunID, DeleteFirst: old.Remnant,
		})
	}
	return out
}

// AllUnused returns the orphans, and the resources that await deletion and were once in use.
func (ws *State) AllUnused() []state.Orphan {
	all := slices.Clone(ws.Record.Orphans)
	for _, old := range ws.Cleanup {
		if !old.Remnant {
			all = append(all, state.Orphan{LogicalID: old.LogicalID, Resource: old.Resource})
		}
	}
	return all
}

// Unused returns the resources that the stack still tracks and no longer uses: orphans, and those that await deletion. name selects them
// by physical ID, or by a logical ID that no resource in use has.
func (ws *State) Unused(name string) []state.Orphan {
	all := slices.Clone(ws.Record.Orphans)
	for _, old := range ws.Cleanup {
		all = append(all, state.Orphan{LogicalID: old.LogicalID, Resource: old.Resource})
	}
	for _, held := range ws.Held() {
		all = append(all, state.Orphan{LogicalID: held.LogicalID, Resource: held.Resource})
	}
	return slices.DeleteFunc(all, func(o state.Orphan) bool {
		return o.Resource.PhysicalID != name && (o.LogicalID != name || ws.Record.Resources[name] != nil)
	})
}

// NeededByRollback reports whether the resources of a journal's operation have to stay in the state until it is rolled back.
func NeededByRollback(op state.CompletedOperation) bool {
	was := op.PreviousState
	replaced := was != nil && (op.DeletedFirst || was.PhysicalID != op.PhysicalID || was.ResourceType != op.ResourceType)
	return replaced || resourcetype.IsStack(op.ResourceType)
}

// Release stops tracking a resource as an orphan or as one that awaits deletion. The resource stays in AWS.
func (ws *State) Release(r *state.Resource) {
	ws.DropCleanup(r)
	isReleased := func(s state.Superseded) bool { return physical.SameID(s.Resource, r) }
	if slices.ContainsFunc(ws.Record.Superseded, isReleased) {
		ws.Record.Superseded = slices.DeleteFunc(slices.Clone(ws.Record.Superseded), isReleased)
		ws.Changed = true
	}
	if left := slices.DeleteFunc(slices.Clone(ws.Record.Orphans), func(o state.Orphan) bool { return physical.SameID(o.Resource, r) }); len(left) < len(ws.Record.Orphans) {
		ws.Record.Orphans = left
		ws.Changed = true
	}
}

// Orphan turns a resource of the state into an orphan.
func (ws *State) Orphan(id string, now time.Time) {
	r := ws.Record.Resources[id]
	delete(ws.Record.Resources, id)
	ws.addOrphan(id, r, now.UnixMilli())
	ws.Changed = true
}

// AddOrphan records a resource that has already left the state as an orphan. It is idempotent.
func (ws *State) AddOrphan(id string, r *state.Resource, at time.Time) {
	if !ws.orphaned(id, r) {
		ws.addOrphan(id, r, at.UnixMilli())
		ws.Changed = true
	}
}

// makeRoomForOrphan is called before a rollback retains the replacement r. The state has only one orphan for each logical ID, and running
// code may still use the present one. A stateful one therefore moves to the cleanup list, from which a later deploy releases it.
func (ws *State) makeRoomForOrphan(id string, r *state.Resource) {
	for _, o := range ws.Record.Orphans {
		if o.LogicalID == id && !physical.SameID(o.Resource, r) && diff.Stateful(o.Resource) {
			ws.dropCleanupOf(id, r) // It has made room itself if the results are applied again.
			ws.trackRetained(id, o.Resource)
		}
	}
}

// HasResources reports whether the stack has a resource that is in use or awaits deletion.
func (ws *State) HasResources() bool { return len(ws.Record.Resources) > 0 || len(ws.Cleanup) > 0 }

// Empty reports whether the stack has no resources, no orphans and nothing that awaits deletion.
func (ws *State) Empty() bool {
	return !ws.HasResources() && len(ws.Record.Orphans) == 0 && len(ws.Held()) == 0
}
