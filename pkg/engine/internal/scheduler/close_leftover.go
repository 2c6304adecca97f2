package scheduler

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file reports what a run leaves to a later one: changes that were not rolled back, and resources that await deletion.

// unreverted returns the changes that `slipway rollback` would revert after a run. It must be called after the rollback journal is written.
func (c Closer) unreverted(ctx context.Context, h runlog.Header, ws *workingstate.State, result runlog.Result) ([]state.CompletedOperation, error) {
	if result != runlog.ResultFailed && h.Command == runlog.CommandDeploy {
		return nil, nil // The journal is gone, or the parent stack is about to delete it.
	}
	if !advisesRollback(h) && len(ws.Cleanup) == 0 {
		return nil, nil // No message depends on the journal.
	}

	journal, _, err := c.States.Of(h.State()).LoadJournal(ctx)
	if state.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var changes []state.CompletedOperation
	for _, seg := range journal.Segments {
		if !ws.Obsolete(seg) {
			changes = append(changes, seg.Operations...)
		}
	}
	return changes, nil
}

// advisesRollback reports whether a run that has not succeeded names `slipway rollback`. That is a deploy which has begun no rollback. The
// outermost stack warns for its nested stacks, and the warning about unfinished resources already has the same advice.
func advisesRollback(h runlog.Header) bool {
	return h.Command == runlog.CommandDeploy && h.Phase != plan.PhaseRollback && !isNested(h) && len(h.Unfinished) == 0
}

// adviseRollback adds a warning with the ways out of a deploy that has failed or was cancelled, and has left changes.
func adviseRollback(h *runlog.Header, unreverted []state.CompletedOperation) {
	if !advisesRollback(*h) || len(unreverted) == 0 {
		return
	}

	h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
		Severity: diag.Warning, Code: codes.RollbackPending, Stack: h.Stack.Name,
		Summary: "the stack is partly deployed, and was not rolled back",
		Next:    waysOut(h.Stack, !h.Cancelled(), !h.RefusesRollback()),
	})
}

// warnLeftovers adds a warning for each resource that still exists and waits for the next run's cleanup.
func warnLeftovers(h *runlog.Header, ws *workingstate.State, file planner.File, ops map[string]runlog.Op, unreverted []state.CompletedOperation) {
	for _, old := range ws.Cleanup {
		if old.Retained || file.Postpones(old.LogicalID) || runstore.Postponed(ops[operation.OldID(old.LogicalID)]) {
			continue // it was left on purpose
		}

		failed := deleteHasFailed(old, ops)
		pinned := slices.ContainsFunc(unreverted, func(op state.CompletedOperation) bool {
			return op.LogicalID == old.LogicalID && workingstate.NeededByRollback(op)
		})
		displaced := len(unreverted) > 0 && ws.IsDisplaced(old)
		if (pinned || displaced || len(h.Unfinished) > 0) && !old.Remnant && !failed {
			continue // A rollback returns to it, and an unfinished resource may still use it.
		}

		detail := "it was replaced, and this run has not tried to delete it"
		switch {
		case failed:
			detail = "the stack no longer uses it, and it could not be removed"
		case old.Remnant:
			detail = "a create that failed has left it behind"
		}

		next := "The next deploy or destroy deletes it, and shows that in its plan."
		if !pinned || ws.CleanupWasRefused(old.LogicalID, old.Resource) {
			next += " To keep it, run " + addrs.RemoveCommand(h.Stack, old.Resource.PhysicalID) + "."
		}
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Code: "resource_left_over", Stack: h.Stack.Name, LogicalID: old.LogicalID,
			Summary: fmt.Sprintf("%s %s still exists", old.Resource.ResourceType, old.Resource.PhysicalID), Detail: detail, Next: next,
		})
	}
}

// deleteHasFailed reports whether the run has tried to delete a resource that awaits deletion, and has failed.
func deleteHasFailed(old state.OldHalf, ops map[string]runlog.Op) bool {
	return slices.ContainsFunc(failedOperations(ops), func(op runlog.Op) bool {
		return op.Action == plan.ActionDelete && op.LogicalID == old.LogicalID && op.PhysicalID == old.Resource.PhysicalID
	})
}
