package ending

import (
	"context"
	"fmt"
	"slices"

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

// adviseOnRest adds the warnings for both.
func (c *closing) adviseOnRest(ctx context.Context) error {
	unreverted, err := c.unreverted(ctx)
	if err != nil {
		return err
	}
	c.adviseRollback(unreverted)

	cleanupFollows := len(c.file.Held) > 0 || (c.req.DeferCleanup && c.result == runlog.ResultSucceeded)
	if !cleanupFollows {
		c.warnLeftovers(unreverted)
	}
	return nil
}

// unreverted returns the changes that `slipway rollback` would revert after a run.
func (c *closing) unreverted(ctx context.Context) ([]state.CompletedOperation, error) {
	if c.result != runlog.ResultFailed && c.header.Command == runlog.CommandDeploy {
		return nil, nil // The journal is gone, or the parent stack is about to delete it.
	}
	if !advisesRollback(*c.header) && len(c.ws.Cleanup) == 0 {
		return nil, nil // No message depends on the journal.
	}

	journal, _, err := c.States.Of(c.header.State()).LoadJournal(ctx)
	if state.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var changes []state.CompletedOperation
	for _, seg := range journal.Segments {
		if !c.ws.Obsolete(seg) {
			changes = append(changes, seg.Operations...)
		}
	}
	return changes, nil
}

// advisesRollback reports whether a run that has not succeeded names `slipway rollback`. That is a deploy which has begun no rollback. The
// outermost stack warns for its nested stacks, and the warning about unfinished resources already has the same advice.
func advisesRollback(h runlog.Header) bool {
	return h.Command == runlog.CommandDeploy && h.Phase != plan.PhaseRollback && !h.IsNested() && len(h.Unfinished) == 0
}

// adviseRollback adds a warning with the ways out of a deploy that has failed or was cancelled, and has left changes.
func (c *closing) adviseRollback(unreverted []state.CompletedOperation) {
	if !advisesRollback(*c.header) || len(unreverted) == 0 {
		return
	}

	failed := c.header.Failure != nil && !c.header.Cancelled() // An interrupted run has no failure yet.
	c.report(diag.Diagnostic{
		Severity: diag.Warning, Code: codes.RollbackPending, Stack: c.header.Stack.Name,
		Summary: "the stack is partly deployed, and was not rolled back",
	}.WithNext(waysOut(c.header.Stack, failed, !c.header.RefusesRollback())))
}

// warnLeftovers adds a warning for each resource that still exists and waits for the next run's cleanup.
func (c *closing) warnLeftovers(unreverted []state.CompletedOperation) {
	for _, old := range c.ws.Cleanup {
		if old.Retained || c.file.Postpones(old.LogicalID) || runstore.Postponed(c.ops[operation.OldID(old.LogicalID)]) {
			continue // it was left on purpose
		}

		failed := deleteHasFailed(old, c.ops)
		pinned := slices.ContainsFunc(unreverted, func(op state.CompletedOperation) bool {
			return op.LogicalID == old.LogicalID && workingstate.NeededByRollback(op)
		})
		displaced := len(unreverted) > 0 && c.ws.IsDisplaced(old)
		if (pinned || displaced || len(c.header.Unfinished) > 0) && !old.Remnant && !failed {
			continue // A rollback returns to it, and an unfinished resource may still use it.
		}

		detail := "it was replaced, and this run has not tried to delete it"
		switch {
		case failed:
			detail = "the stack no longer uses it, and it could not be removed"
		case old.Remnant:
			detail = "a create that failed has left it behind"
		}

		next := diag.Say("The next deploy or destroy deletes it, and shows that in its plan.")
		if !pinned || c.ws.CleanupWasRefused(old.LogicalID, old.Resource) {
			next = diag.Say(next, " To keep it, run ", addrs.RemoveCommand(c.header.Stack, old.Resource.PhysicalID), ".")
		}
		c.report(diag.Diagnostic{
			Severity: diag.Warning, Code: "resource_left_over", Stack: c.header.Stack.Name, LogicalID: old.LogicalID,
			Summary: fmt.Sprintf("%s %s still exists", old.Resource.ResourceType, old.Resource.PhysicalID), Detail: detail,
		}.WithNext(next))
	}
}

// deleteHasFailed reports whether the run has tried to delete a resource that awaits deletion, and has failed.
func deleteHasFailed(old state.OldHalf, ops map[string]runlog.Op) bool {
	return slices.ContainsFunc(failedOperations(ops), func(op runlog.Op) bool {
		return op.Action == plan.ActionDelete && op.LogicalID == old.LogicalID && op.PhysicalID == old.Resource.PhysicalID
	})
}
