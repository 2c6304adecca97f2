package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file protects a store from its emptier, which is a custom resource whose Delete removes the store's contents. Every operation of
// every command gets its input from the scheduler, and a recovery repeats that input, so no command needs a protection of its own.

// sparesStore reports whether an operation must send no Delete to an emptier. before is the entry that the operation starts from.
//
// An emptier gets its Delete if the delete of its store is due. One that the user has told to delete its files, as a BucketDeployment can
// be, also gets a Delete that the plan has shown. No plan shows an automatic rollback, or the cleanup after a failed create.
func (s *StackTurn) sparesStore(planned plan.Operation, before *state.Resource) bool {
	switch {
	case !physical.MayEmpty(planned.Type):
		return false
	case planned.Action != plan.ActionDelete && !planned.DeleteFirst:
		return true
	case !physical.Empties(before):
		return false
	}
	automatic := s.Undo != nil || s.File.Of != ""
	if !physical.OnlyEmpties(before) && !automatic {
		return false
	}
	return !slices.ContainsFunc(s.storeRemovals(planned, before), s.mayStillRun)
}

// storeRemovals returns the operations that are to delete the store of an emptier, and have not done so.
func (s *StackTurn) storeRemovals(planned plan.Operation, emptier *state.Resource) []plan.Operation {
	return planner.StoreRemovals(emptier, planned.Phase, s.Current().Operations, func(op plan.Operation) *state.Resource {
		store := s.before(op)
		if store == nil || s.Ops[op.ID].Status == runlog.OpSucceeded {
			return nil
		}
		// In the rollback of several deploys, the operation may be meant for an earlier resource with that logical ID.
		if undone, replayed := s.File.Undone(op); replayed && undone.PhysicalID != store.PhysicalID {
			return nil
		}
		if op.Action == plan.ActionDelete && s.stillOwned(op, store) {
			return nil
		}
		return store
	})
}

// mayStillRun reports whether nothing is known to prevent an operation.
func (s *StackTurn) mayStillRun(planned plan.Operation) bool {
	return s.Ops[planned.ID].Status != runlog.OpSkipped && s.unfinishedUser(planned) == ""
}

// waitsForStore reports whether an operation deletes an emptier whose store should be deleted, but can't be now. mayRun says that of each
// delete of the store.
func (s *StackTurn) waitsForStore(planned plan.Operation, mayRun func(plan.Operation) bool) bool {
	if planned.Action != plan.ActionDelete || !physical.MayEmpty(planned.Type) {
		return false
	}
	emptier := s.before(planned)
	if !physical.Empties(emptier) {
		return false
	}
	removals := s.storeRemovals(planned, emptier)
	return len(removals) > 0 && !slices.ContainsFunc(removals, mayRun)
}

// keepEmptier skips the delete of an emptier. It stays in the state with its handler, for the run that deletes the store.
func (s *StackTurn) keepEmptier(ctx context.Context, planned plan.Operation) error {
	if err := s.Put(ctx, s.Ended(planned, runlog.OpSkipped, "it would empty a resource that can't be deleted yet")); err != nil {
		return err
	}
	s.Events.Operation(ctx, s.Header.RunID, s.About(), s.Ops[planned.ID], runlog.OpSkip)
	return nil
}
