package scheduler

import (
	"context"
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A revert that does not succeed may leave the newer version running. This file keeps what either version uses.

// takeOverRevert makes a revert wait if an earlier rollback has sent its properties and has left the resource unfinished. before may be nil.
func takeOverRevert(in *runstore.OperationInput, before *state.Resource) {
	if unfinished.Of(before) != nil && in.Attempted == nil && reflect.DeepEqual(before.Properties, in.Properties) {
		in.Wait = provider.WaitFull
	}
}

// keepForUnfinished ends an operation of a rollback that would delete what an unreverted resource may use, and reports whether it did.
func (s *StackTurn) keepForUnfinished(ctx context.Context, planned plan.Operation) (bool, error) {
	user := s.unfinishedUser(planned)
	if user == "" {
		return false, nil
	}
	if slices.Contains(workingstate.UnfinishedStacks(s.Ops), user) {
		return true, s.failUnsent(ctx, planned, codes.NestedStackUsesIt, planned.LogicalID+": the nested stack "+user+" was not rolled back, and may still use it")
	}

	op := s.Ended(planned, runlog.OpSkipped, s.File.Display.Label(user)+" is unfinished, and the version that still runs may use it")
	op.Code = codes.UnfinishedUsesIt
	if err := s.Put(ctx, op); err != nil {
		return true, err
	}
	s.Events.Operation(ctx, s.Header.RunID, s.About(), s.Ops[planned.ID], runlog.OpSkip)
	return true, nil
}

// unfinishedUser returns the logical ID of an unreverted resource or nested stack that may need what an operation of a rollback would
// delete. Any of them may, whatever its dependencies are. It returns "" if there is none.
func (s *StackTurn) unfinishedUser(planned plan.Operation) string {
	revertsStack := resourcetype.IsStack(planned.Type) && planned.Action == plan.ActionUpdate && !planned.Role().FollowUp
	if planned.Phase != plan.PhaseRollback || (planned.Action != plan.ActionDelete && !revertsStack) {
		return ""
	}
	if s.unfinished == nil {
		s.unfinished = s.unreverted()
	}
	for _, id := range s.unfinished {
		if id != planned.LogicalID {
			return id
		}
	}
	return ""
}

// unreverted returns the sorted logical IDs of the unfinished resources and nested stacks whose revert has failed or was skipped. It is
// never nil.
func (s *StackTurn) unreverted() []string {
	ids := workingstate.UnfinishedStacks(s.Ops)
	for id, op := range s.Ops {
		notReverted := operation.RoleOf(id).Undo && op.Status.Ended() && op.Status != runlog.OpSucceeded
		if notReverted && unfinished.Of(s.working.Record.Resources[op.LogicalID]) != nil {
			ids = append(ids, op.LogicalID)
		}
	}
	slices.Sort(ids)
	return ids
}
