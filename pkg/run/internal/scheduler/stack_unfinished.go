package scheduler

import (
	"context"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/codes"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/model/unfinished"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/stability"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A rollback does not wait for a version that has never been stable, so the version that it reverts may go on running. This file keeps
// what either version uses. The same applies to a nested stack that has such a resource, or that has failed without reverting its changes.

// prepareForUnfinished completes the input of a revert for a resource that is unfinished, or may be afterwards. before may be nil.
func (s *StackTurn) prepareForUnfinished(in *runstore.OperationInput, before *state.Resource) {
	if before == nil {
		return
	}
	if in.StaysUnfinished != nil || in.Nested() {
		in.Used = collections.SortUnique(slices.Concat(before.Dependencies, s.File.Dependencies[in.Operation.LogicalID]))
		return
	}

	// An earlier rollback has sent these properties. This one may have nothing to send, so it takes over the wait, as a deploy does.
	sent := in.Attempted == nil && reflect.DeepEqual(before.Properties, in.Properties)
	if sent && unfinished.Of(before) != nil {
		in.Wait = provider.WaitFull
	}
}

// keepForUnfinished ends an operation of a rollback that would delete what an unfinished resource may use, and reports whether it did.
func (s *StackTurn) keepForUnfinished(ctx context.Context, planned plan.Operation) (bool, error) {
	user := s.unfinishedUser(planned)
	if user == "" {
		return false, nil
	}
	if slices.Contains(unfinishedStacks(s.Ops), user) {
		return true, s.failUnsent(ctx, planned, codes.NestedStackUsesIt, planned.LogicalID+": the nested stack "+user+" was not rolled back, and may still use it")
	}

	reason := s.File.Display.Label(user) + " is unfinished, and the version that still runs may use it"
	if user == planned.LogicalID {
		reason = "the resource that takes its place is unfinished"
	}
	op := s.Ended(planned, runlog.OpSkipped, reason)
	op.Code = codes.UnfinishedUsesIt
	if err := s.Put(ctx, op); err != nil {
		return true, err
	}
	s.Events.Operation(ctx, s.Header.RunID, s.About(), s.Ops[planned.ID], runlog.OpSkip)
	return true, nil
}

// unfinishedUser returns the logical ID of an unfinished resource or nested stack that may need what an operation of a rollback would
// delete. It returns "" if there is none.
func (s *StackTurn) unfinishedUser(planned plan.Operation) string {
	revertsStack := resourcetype.IsStack(planned.Type) && planned.Action == plan.ActionUpdate && !workingstate.IsFollowUp(planned.ID)
	if planned.Phase != plan.PhaseRollback || (planned.Action != plan.ActionDelete && !revertsStack) {
		return ""
	}
	if s.unfinished == nil {
		s.unfinished = s.unfinishedUsers()
	}

	alone := &stability.Stack{Operations: []plan.Operation{planned}, Deployed: s.working.Record, Opaque: map[string]bool{planned.LogicalID: revertsStack}}
	for _, id := range s.unfinished {
		switch {
		case id == planned.LogicalID:
			if s.deletesPredecessor(planned) {
				return id
			}
		case slices.Contains(s.File.Dependencies[id], planned.LogicalID), alone.DeletesUsedBy(id):
			return id
		}
	}
	return ""
}

// deletesPredecessor reports whether an operation deletes the resource that the rollback has recreated another one in place of. One that
// has never been stable itself is not worth keeping.
func (s *StackTurn) deletesPredecessor(planned plan.Operation) bool {
	old := s.before(planned)
	if !plan.RoleOf(planned.ID).Old || old == nil {
		return false
	}

	mark := unfinished.Of(old)
	isRemnant := slices.ContainsFunc(s.working.Cleanup, func(h state.OldHalf) bool { return h.Remnant && h.Resource == old })
	return !isRemnant && (mark == nil || !mark.Create)
}

// unfinishedUsers returns the sorted logical IDs of the resources and nested stacks that hold back deletes. It is never nil.
func (s *StackTurn) unfinishedUsers() []string {
	ids := unfinishedStacks(s.Ops)
	for id, r := range s.working.Record.Resources {
		if s.holdsBackDeletes(id, r) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

func (s *StackTurn) holdsBackDeletes(logicalID string, r *state.Resource) bool {
	if resourcetype.IsStack(r.ResourceType) {
		return slices.ContainsFunc(s.rollbackOf(logicalID), func(id string) bool { return s.Ops[id].Unstable })
	}
	if unfinished.Of(r) == nil {
		return false
	}

	oneDeploy := s.File.Replay == nil || len(s.File.Replay.Segments) == 1
	var updated, ordered bool
	for _, id := range s.rollbackOf(logicalID) {
		planned := s.byID[id]
		if writesInRollback(s.Ops[id]) {
			return true
		}

		updates := planned.Action == plan.ActionUpdate && !workingstate.IsFollowUp(id)
		removes := planned.Action == plan.ActionDelete || planned.Action == plan.ActionForget || planned.DeleteFirst
		updated = updated || updates
		// The plan lets a delete precede such an operation only if that is safe, or if the operation needs it.
		ordered = ordered || (!s.Ops[id].Status.Ended() && (removes || (updates && oneDeploy)))
	}

	// The automatic rollback deletes only what its own deploy has created. A resource that this deploy has not updated uses none of that.
	automatic := s.Undo != nil || s.File.Of != ""
	return !ordered && (updated || !automatic)
}

// unfinishedStacks returns the sorted logical IDs of the nested stacks that have failed without reverting their changes. It is never nil.
func unfinishedStacks(ops map[string]runlog.Op) []string {
	ids := []string{}
	for _, op := range ops {
		if runstore.NestedUnfinished(op) {
			ids = append(ids, op.LogicalID)
		}
	}
	slices.Sort(ids)
	return ids
}
