package plan

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// This file reverts a replacement whose new resource is no longer in use. A later deploy has reused an earlier resource in its place, or a
// rollback has recreated the original and then stopped. Only the removal of the new resource is left to do.

// leftover returns the resource that awaits deletion under a logical ID and a physical ID, or nil.
func (r *replay) leftover(logicalID, physicalID string) *Leftover {
	i := slices.IndexFunc(r.in.Leftovers, func(l Leftover) bool { return l.LogicalID == logicalID && l.PhysicalID == physicalID })
	if i < 0 {
		return nil
	}
	return &r.in.Leftovers[i]
}

// isDisplaced reports whether a replacement's new resource has given way to the original, to a recreation of it, or to a reused resource.
func (r *replay) isDisplaced(op state.CompletedOperation, current *state.Resource) bool {
	was := op.PreviousState
	switch {
	case !replaced(op):
		return false
	case physical.SameID(current, was):
		return true
	case current.PhysicalID == op.PhysicalID:
		return false
	case slices.Contains(r.in.Reused[op.LogicalID], current.PhysicalID):
		return r.leftover(op.LogicalID, was.PhysicalID) != nil
	}
	// A recreated store lacks the data of the original, so its entry still counts as lost.
	return current.ResourceType == was.ResourceType && !diff.Stateful(was) && reflect.DeepEqual(current.Properties, was.Properties)
}

// removeDisplaced plans the rollback of a change whose resource is no longer in use. If the change has created that resource and it still
// awaits deletion, the rollback removes it as it would remove a replacement in use.
func (r *replay) removeDisplaced(segment int, op state.CompletedOperation, failed bool) {
	id := op.LogicalID
	isReplacement := !failed && op.PreviousState != nil && replaced(op)
	if isReplacement {
		r.out.Originals[id] = op.PreviousState.PhysicalID
	}

	l := r.leftover(id, op.PhysicalID)
	if !isReplacement || l == nil || l.Type != op.ResourceType || slices.Contains(r.in.Orphans, id) {
		r.entry(segment, id, op.ResourceType, failed, EntryReverted, reasonOriginal)
		return
	}

	policy := l.Policy
	if l.Retain {
		policy = "Retain"
	}
	removal := asReplacementRemoval(Operation{
		ID: operation.OldID(r.id(id)), Kind: KindResource, Phase: PhaseRollback, LogicalID: id, Type: l.Type, PhysicalID: l.PhysicalID,
	}, policy)
	r.reverts = append(r.reverts, &revertGroup{node: id, segment: segment, oldest: segment, newest: segment, ops: []Operation{removal}})

	r.entry(segment, id, op.ResourceType, false, EntryUndone, "")
	r.out.Entries[len(r.out.Entries)-1].Operations = []string{removal.ID}
}
