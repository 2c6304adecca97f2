package workingstate

import (
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A reuse puts an earlier resource in the place of the current one. A rollback reverts it like a replacement, but deletes nothing. A reuse
// is not an operation, and the rollback journal has no entry for it, so the sidecar lists it until a deploy succeeds.

// listing says why a resource is on the cleanup list.
type listing string

const (
	listedForDelete  listing = "delete"
	listedForRelease listing = "release"
)

// decideReuse returns the decision to use an earlier resource again, with what a rollback has to know.
func (ws *State) decideReuse(o state.Orphan) OrphanDecision {
	decision := decisionFor(o, orphanSwap)
	current := ws.Record.Resources[o.LogicalID]
	if current == nil {
		return decision
	}

	decision.Displaces = current.PhysicalID
	if old := ws.listed(o.LogicalID, o.Resource.PhysicalID); old != nil {
		decision.Listed = listedForDelete
		if old.Retained {
			decision.Listed = listedForRelease
		}
	}
	return decision
}

// listed returns the entry of a resource on the cleanup list, or nil.
func (ws *State) listed(logicalID, physicalID string) *state.OldHalf {
	for _, old := range ws.Cleanup {
		if old.LogicalID == logicalID && old.Resource.PhysicalID == physicalID {
			return &old
		}
	}
	return nil
}

// revertReuse switches back to the displaced resource. It reports false if the stack no longer tracks that one.
func (ws *State) revertReuse(f OrphanDecision, now time.Time) bool {
	displaced := ws.listed(f.LogicalID, f.Displaces)
	if displaced == nil {
		return false
	}

	switch f.Listed {
	case listedForDelete: // swap lists it.
	case listedForRelease:
		ws.trackRetained(f.LogicalID, ws.Record.Resources[f.LogicalID])
	default:
		ws.Orphan(f.LogicalID, now)
	}
	swap(ws, decisionFor(state.Orphan{LogicalID: f.LogicalID, Resource: displaced.Resource}, orphanSwap))
	return true
}

// reuses returns the reuses of each run. The keys come from seriesOf, so that gc does not keep the runs. A damaged map counts as empty:
// after a rollback without it, a deploy of the earlier template switches back.
func (ws *State) reuses() map[string][]OrphanDecision {
	return state.Field[map[string][]OrphanDecision](ws.Sidecar.Extensions.Reuses).Get()
}

func (ws *State) setReuses(byRun map[string][]OrphanDecision) {
	ws.Sidecar.Extensions.Reuses = ""
	if len(byRun) > 0 {
		ws.Sidecar.Extensions.Reuses = state.Opaque(state.FieldOf(byRun))
	}
	ws.CleanupChanged = true
}

// RecordReuses lists the reuses among the decisions of a run in the sidecar. It is idempotent.
func (ws *State) RecordReuses(runID string, decisions []OrphanDecision) {
	var own []OrphanDecision
	for _, f := range decisions {
		if f.Displaces != "" {
			f.Resource = nil
			own = append(own, f)
		}
	}

	if known := ws.reuses(); len(own) > 0 && known[seriesOf(runID)] == nil {
		ws.setReuses(collections.Merge(known, map[string][]OrphanDecision{seriesOf(runID): own}))
	}
}

// DropReuses removes all reuses from the sidecar, once no rollback can revert them.
func (ws *State) DropReuses() {
	if ws.Sidecar.Extensions.Reuses != "" {
		ws.setReuses(nil)
	}
}

// DropReusesOf removes the reuses of runs that were rolled back from the sidecar, and reports whether it had any.
func (ws *State) DropReusesOf(runIDs ...string) bool {
	known := ws.reuses()
	n := len(known)
	for _, runID := range runIDs {
		delete(known, seriesOf(runID))
	}
	if len(known) == n {
		return false
	}

	ws.setReuses(known)
	return true
}

// IsDisplaced reports whether a resource is on the cleanup list because of a reuse that a rollback would revert.
func (ws *State) IsDisplaced(old state.OldHalf) bool {
	for _, decisions := range ws.reuses() {
		if slices.ContainsFunc(decisions, func(f OrphanDecision) bool { return f.displaces(old.LogicalID, old.Resource.PhysicalID) }) {
			return true
		}
	}
	return false
}

func (f OrphanDecision) displaces(logicalID, physicalID string) bool {
	return f.LogicalID == logicalID && f.Displaces == physicalID
}

// dropDisplacedReuses removes the entry of a reused resource from a journal, if it changes no property and a later reuse has displaced the
// resource. A replay would otherwise report that it can't revert the entry.
func (ws *State) dropDisplacedReuses(journal *state.Journal) {
	known := ws.reuses()
	var later []OrphanDecision
	for i, seg := range slices.Backward(journal.Segments) {
		own := known[seriesOf(seg.RunID)]
		journal.Segments[i].Operations = slices.DeleteFunc(seg.Operations, func(op state.CompletedOperation) bool {
			reused := slices.ContainsFunc(own, func(f OrphanDecision) bool { return f.LogicalID == op.LogicalID && f.is(op.PreviousState) })
			displaced := slices.ContainsFunc(later, func(f OrphanDecision) bool { return f.displaces(op.LogicalID, op.PhysicalID) })
			return reused && displaced && reflect.DeepEqual(op.Properties, op.PreviousState.Properties)
		})
		later = append(later, own...)
	}
}

// reusedIn returns the physical IDs of the resources that a journal's deploys have reused, by logical ID.
func (ws *State) reusedIn(journal *state.Journal) map[string][]string {
	known := ws.reuses()
	reused := map[string][]string{}
	for _, seg := range journal.Segments {
		for _, f := range known[seriesOf(seg.RunID)] {
			reused[f.LogicalID] = append(reused[f.LogicalID], f.PhysicalID)
		}
	}
	return reused
}

// ReusesOf returns those of a rollback's decisions that revert a reuse of one of the runs.
func (ws *State) ReusesOf(runIDs []string, decisions []OrphanDecision) []OrphanDecision {
	known := ws.reuses()
	reused := map[string]bool{}
	for _, runID := range runIDs {
		for _, f := range known[seriesOf(runID)] {
			reused[f.LogicalID] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(decisions), func(f OrphanDecision) bool { return !reused[f.LogicalID] })
}

// RevertedReuses returns the reuses that a replay has to revert after its operations. Several reuses of a logical ID become one, which has
// displaced the resource from before the oldest. If an even older segment has an entry for the logical ID, that entry decides.
func (ws *State) RevertedReuses(replay plan.Replay) (reverted []OrphanDecision) {
	known := ws.reuses()
	byID := map[string][]OrphanDecision{}
	oldest := map[string]int{}
	for i, seg := range replay.Segments {
		for _, f := range known[seriesOf(seg.RunID)] {
			if byID[f.LogicalID] == nil {
				oldest[f.LogicalID] = i
			}
			byID[f.LogicalID] = append(byID[f.LogicalID], f)
		}
	}

	after := collections.Merge(ws.Record.Resources, Restored(replay))
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		isLeft := slices.ContainsFunc(replay.Entries, func(e plan.Entry) bool { return e.LogicalID == id && e.Fate == plan.EntryLeft })
		target := byID[id][0].Displaces
		if slices.ContainsFunc(replay.Entries, func(e plan.Entry) bool { return e.LogicalID == id && e.Segment < oldest[id] && !e.Failed }) {
			target = replay.Originals[id]
		}

		inUse := slices.IndexFunc(byID[id], func(f OrphanDecision) bool { return f.is(after[id]) })
		if isLeft || inUse < 0 || after[id].PhysicalID == target || ws.listed(id, target) == nil {
			continue
		}

		f := byID[id][inUse]
		f.Displaces = target
		reverted = append(reverted, f)
	}
	return reverted
}

// ShowRevertedReuses adds the result of RevertedReuses to the changes of a replay. It takes the place of an update of the reused resource.
func (ws *State) ShowRevertedReuses(types schema.Registered, changes []diff.Change, reverted []OrphanDecision) []diff.Change {
	for _, f := range reverted {
		changes = slices.DeleteFunc(changes, func(c diff.Change) bool {
			return c.LogicalID == f.LogicalID && (c.RecordOnly || c.Action == diff.ActionUpdate)
		})
		changes = append(changes, diff.Change{
			LogicalID: f.LogicalID, Type: f.Type, Action: diff.ActionReplace, Adopted: true, Retain: true, RetainedID: f.PhysicalID,
			Changes: propertyChanges(types, ws.Record.Resources[f.LogicalID], ws.listed(f.LogicalID, f.Displaces).Resource),
		})
	}
	return changes
}
