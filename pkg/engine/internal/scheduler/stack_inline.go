package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

// endInline ends an operation that needs no provider, and reports whether it did. Examples are removing a retained resource from the state,
// changing only a DeletionPolicy, an update that turns out to change nothing, and deleting the old resource of a replacement that did not
// happen. An operation whose values can't be resolved fails here, before any request to AWS.
func (s *StackTurn) endInline(ctx context.Context, planned plan.Operation) (bool, error) {
	if kept, err := s.keepForUnfinished(ctx, planned); kept || err != nil {
		return kept, err
	}
	if s.waitsForStore(planned, s.mayStillRun) {
		return true, s.keepEmptier(ctx, planned)
	}
	current := s.before(planned)
	if kept, err := s.keepIfNeeded(ctx, planned, current); kept || err != nil {
		return kept, err
	}
	if kept, err := s.keepForUnrestored(ctx, planned, current); kept || err != nil {
		return kept, err
	}
	if planned.Action == plan.ActionDelete {
		held, err := s.hiddenSlotStillHeld(ctx, planned, current)
		if err != nil {
			return false, err
		}
		if held || s.stillOwned(planned, current) {
			return true, s.end(ctx, planned, codes.Unchanged, current, nil)
		}
		return s.beginDelete(ctx, planned, current)
	}
	if planned.Action == plan.ActionForget && planned.Speculative && current == nil { // The replacement has not happened.
		return true, s.end(ctx, planned, codes.Unchanged, nil, nil)
	}
	if planned.Action == plan.ActionForget {
		if err := s.recordRemoval(ctx, planned, current); err != nil {
			return false, err
		}
		return true, s.end(ctx, planned, "", current, nil)
	}
	if current == nil && planned.Role().FollowUp {
		return true, s.end(ctx, planned, codes.Unchanged, nil, nil)
	}
	in, err := s.input(ctx, planned)
	if err != nil {
		return true, s.failUnresolvable(ctx, planned, err)
	}
	if current == nil && planned.Action == plan.ActionUpdate {
		return true, s.failUnresolvable(ctx, planned, diag.Diagnostics{{
			Severity: diag.Error, Code: "state_conflict", LogicalID: planned.LogicalID, Summary: "another tool has removed it from the state during the run",
			Next: "See what still exists in AWS, then deploy again.",
		}})
	}
	if current == nil {
		return s.joinSlot(ctx, planned, in)
	}
	switch {
	case planned.Action == plan.ActionUpdate && in.Operation.Action == plan.ActionReplace && !in.Operation.DeleteFirst:
		return true, s.failUnresolvable(ctx, planned, diag.Diagnostics{{
			Severity: diag.Error, Code: "unforeseen_replacement", LogicalID: planned.LogicalID,
			Summary: "what it refers to has changed in a way that needs a replacement, which the plan did not foresee",
			Next:    "Deploy with --no-rollback, and then once more: the second plan will show the replacement.",
		}})
	case in.Operation.Action != plan.ActionRecord:
		return false, s.recordWrite(ctx, in, current)
	}
	after := *current
	after.Dependencies = in.Dependencies
	if unfinished.Of(current) != nil { // The earlier version may still be serving.
		after.Dependencies = collections.SortUnique(slices.Concat(in.Dependencies, current.Dependencies))
	}
	after.DeletionPolicy = in.DeletionPolicy
	after.UpdateReplacePolicy = in.UpdateReplacePolicy
	code := ""
	if planned.Action != plan.ActionRecord {
		code = codes.Unchanged
	}
	return true, s.end(ctx, planned, code, current, &after)
}

// beginDelete is endInline for the delete of a resource that has no other owner. current may be nil.
func (s *StackTurn) beginDelete(ctx context.Context, planned plan.Operation, current *state.Resource) (bool, error) {
	idle, err := s.nothingToFinish(ctx, planned)
	if err != nil {
		return false, err
	}
	if current == nil || idle {
		return true, s.end(ctx, planned, codes.Unchanged, nil, nil)
	}

	if kept, err := s.keepNeededKey(ctx, planned, current); kept || err != nil {
		return kept, err
	}
	return false, s.recordRemoval(ctx, planned, current)
}

// end records the success of an operation that needed no provider. code is codes.Unchanged, or empty.
func (s *StackTurn) end(ctx context.Context, planned plan.Operation, code string, before, after *state.Resource) error {
	op := s.Ended(planned, runlog.OpSucceeded, "")
	op.Unsent = s.inputs[planned.ID].Resend.Unsent
	op.NotInForce = s.inputs[planned.ID].Unrestored
	op.Unstable = unfinished.Of(after) != nil
	if code == codes.Unchanged {
		op.Code = code
		op.Reason = workingstate.ReasonUnchanged
	}
	if err := workingstate.SetRecords(&op, before, after); err != nil {
		return err
	}
	if err := s.Put(ctx, op); err != nil {
		return err
	}
	switch {
	case planned.Action == plan.ActionForget && code == "":
		s.Events.Operation(ctx, s.Header.RunID, s.About(), s.Ops[planned.ID], runlog.OpRetain)
	case code == "":
		s.Events.Operation(ctx, s.Header.RunID, s.About(), s.Ops[planned.ID], runlog.OpDone)
	}
	return nil
}

// failUnresolvable fails an operation whose properties can't be resolved. If the cause is not a diagnostic, for example because a store or
// a key was unreachable, it returns the cause instead, so that the turn can be retried.
func (s *StackTurn) failUnresolvable(ctx context.Context, planned plan.Operation, cause error) error {
	if _, err := runstore.AsDiagnostics(cause); err != nil {
		return err
	}

	code := ""
	if codes.InError(cause, codes.DataLoss) {
		code = codes.DataLoss
		s.reportLoss(diag.From(cause)[0])
	}
	return s.failUnsent(ctx, planned, code, budget.Message(diag.From(cause)))
}

// failUnsent fails an operation before any request to AWS. code is from package codes, or is empty.
func (s *StackTurn) failUnsent(ctx context.Context, planned plan.Operation, code, message string) error {
	op := s.Ended(planned, runlog.OpFailed, "")
	op.Code = code
	op.Error = &runlog.OpError{Kind: provider.KindInvalid, Code: runstore.CodeUnresolvable, Message: message}
	if err := s.Put(ctx, op); err != nil {
		return err
	}
	s.Events.Operation(ctx, s.Header.RunID, s.About(), s.Ops[planned.ID], runlog.OpFail)
	return nil
}
