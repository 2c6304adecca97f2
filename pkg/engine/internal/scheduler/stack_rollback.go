package scheduler

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// beginRollback switches the run to the rollback phase, whose waves revert its changes. It writes the rollback journal
// first, so that `slipway rollback` can finish the work if the run dies.
func (s *StackTurn) beginRollback(ctx context.Context) error {
	done := map[string]plan.Outcome{}
	for id, op := range s.Ops {
		outcome, err := workingstate.OutcomeOf(op)
		if err != nil {
			return err
		}
		if op.Action == plan.ActionReplace {
			old := secrets.Entry{Resource: outcome.Entries[0], Secrets: workingstate.SecretsIn(s.File.Masked, op.LogicalID)}
			replacement := secrets.Entry{Resource: outcome.Entries[1], Secrets: op.Masked}
			if outcome.SameHiddenSlots, err = s.Sealing.SameHiddenSlots(ctx, s.Header.Stack, old, replacement); err != nil {
				return err
			}
		}
		done[id] = outcome
	}

	undo := s.withFollowUps(plan.BuildRollback(workingstate.AsExecuted(s.File.Plan, s.Ops), done))
	if err := runstore.PutOnce(ctx, s.Objects, runstore.RollbackKey(s.Header.RunID), &undo); err != nil {
		return err
	}
	seg, err := s.Journal.Segment(ctx, s.Header, s.File.Plan, s.File.Initial, s.Ops, state.ReasonRollingBack)
	if err != nil {
		return err
	}
	if err := s.Journal.Append(ctx, s.Writer.Files, s.working.InSeries(seg)); err != nil {
		return err
	}
	s.Undo = &undo
	s.switchToRollback(undo)
	s.Decision.Phase = plan.PhaseRollback
	s.Events.Write(ctx, s.File.Display.OutlineEvents(runstore.RunEvent(s.Header, s.Number, runlog.RollbackStarted), undo)...)
	s.reportIrreversible(ctx, undo.Irreversible)
	return nil
}

// reportIrreversible warns about each change that the rollback can't revert.
func (s *StackTurn) reportIrreversible(ctx context.Context, list []plan.Irreversible) {
	for _, i := range list {
		d := workingstate.IrreversibleWarning(i)
		d.Stack = s.Header.Stack.Name
		s.Header.Diagnostics = append(s.Header.Diagnostics, d)
		ev := runstore.RunEvent(s.Header, s.Number, runlog.Warned)
		ev.ID = runlog.EventID(s.Number, "irreversible."+i.ID, runlog.Warned, 0)
		ev.Code = "rollback_incomplete"
		ev.LogicalID, ev.Message = i.LogicalID, d.Error()
		s.Events.Write(ctx, ev)
	}
}

// undoInput fills in the input of a rollback operation.
func (s *StackTurn) undoInput(ctx context.Context, planned plan.Operation, in *runstore.OperationInput) error {
	if err := s.restoreInput(ctx, planned, in); err != nil {
		return err
	}
	takeOverRevert(in, s.before(planned))

	if was := runstore.Resource(s.Ops[planned.Undoes].Before); was != nil {
		s.noteSecretsAtRisk(ctx, in, was)
	}
	return nil
}

// restoreInput gives a rollback operation the properties that the resource had before the run. If the update to revert
// has failed, it may have been applied in part, so the rollback starts from the properties that were attempted.
func (s *StackTurn) restoreInput(ctx context.Context, planned plan.Operation, in *runstore.OperationInput) error {
	if planned.Action == plan.ActionCreate {
		nameFor(s.working, in, planned, nil, s.freshSuffix(planned))
	}
	if planned.Role().FollowUp {
		if current := s.before(planned); current != nil {
			in.Restore(current)
		}
		return nil
	}
	if entry, ok := s.File.Undone(planned); ok {
		if s.File.Of != "" {
			return s.nestedUndoInput(ctx, entry, in)
		}
		return s.replayInput(ctx, entry, in)
	}
	undone := s.Ops[planned.Undoes]
	was := runstore.Resource(undone.Before)
	if was == nil {
		return fmt.Errorf("the journal does not have the state of %s from before the run", planned.LogicalID)
	}
	in.Restore(was)
	in.RestoreLive(was, undone.Overwritten)
	in.Former = undone.Former
	if runstore.MayHaveUpdated(undone) {
		if attempted, err := s.Waves.Operation(ctx, s.Header.RunID, undone.Wave, undone.OpID); err == nil {
			in.Attempted = attempted.Properties
		} else if !runstore.IsAbsent(err) && !errors.Is(err, runstore.ErrNotInWave) {
			return err
		}
	}
	return s.restoreSecrets(ctx, undone, in)
}

// createdAnother reports whether an operation rolls back a create or replacement whose result is not the resource in the state. Another
// process has then saved its own resource under the logical ID, and the rollback must not remove that one.
func (s *StackTurn) createdAnother(planned plan.Operation, current *state.Resource) bool {
	undone := s.Ops[planned.Undoes]
	if !runstore.TookEffect(undone) || undone.Action != plan.ActionCreate && undone.Action != plan.ActionReplace {
		return false
	}
	created := runstore.Resource(undone.After)
	return created != nil && !physical.SameID(created, current)
}

// mayRollBack reports whether this run has a failure that it should roll back.
func (s *StackTurn) mayRollBack() bool { return s.rollsBackFailures() && s.forwardFailed() }

// rollsBackFailures reports whether a failure would start a rollback now.
func (s *StackTurn) rollsBackFailures() bool {
	return s.Header.Command == runlog.CommandDeploy && s.Undo == nil && !s.Request.Options.NoRollback && !s.File.NoRollback
}

// forwardFailed reports whether an operation of the forward phase has failed for good. A failure during cleanup causes no rollback and only
// leaves a resource behind.
func (s *StackTurn) forwardFailed() bool {
	for id, op := range s.Ops {
		if op.Status == runlog.OpFailed && s.byID[id].Phase == plan.PhaseForward && !retry.Due(op) {
			return true
		}
	}
	return false
}
