package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file reports what follows from a service that the deploy has not seen stable, or that its plan has read as failing.

// reportUnseen adds that to h. It must be called after the rollback journals are written, and before any advice names a rollback.
func (c Closer) reportUnseen(
	ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op, ws *workingstate.State, result runlog.Result,
) error {
	if h.Command != runlog.CommandDeploy || file.FinishesCleanup {
		return nil
	}
	if result == runlog.ResultFailed {
		return c.NoteUnstableTarget(ctx, h)
	}

	// A stack whose cleanup is deferred has two runs. The first makes the changes, and the second decides what stays postponed.
	if !req.Cleanup {
		reportStillFailing(h, req, file, ops)
	}
	if !req.DeferCleanup {
		reportPostponed(h, file, ws)
	}
	return nil
}

// reportStillFailing adds a warning to h for each failing resource that the deploy has neither awaited nor changed, apart from its tags. The
// plan warns only of those for which it has no update, and an update may turn out to have nothing to do.
func reportStillFailing(h *runlog.Header, req request.Request, file planner.File, ops map[string]runlog.Op) {
	for _, planned := range file.Plan.Operations {
		op := ops[planned.ID]
		awaited := planned.Await || req.Options.Wait == provider.WaitFull
		reported := slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool {
			return d.Code == codes.NotInForce && d.LogicalID == planned.LogicalID
		})
		if planned.Failing && !awaited && !reported && keepsConfiguration(op) {
			h.Diagnostics = append(h.Diagnostics, planner.FailingWarning(h.Stack, planned.LogicalID))
		}
	}
}

// keepsConfiguration reports whether an operation has changed nothing of a resource but its tags.
func keepsConfiguration(op runlog.Op) bool {
	if runstore.Unchanged(op) {
		return true
	}

	before := runstore.Resource(op.Before)
	after := runstore.Resource(op.After)
	if before == nil || after == nil || before.PhysicalID != after.PhysicalID {
		return false
	}

	delete(before.Properties, "Tags")
	delete(after.Properties, "Tags")
	return jsonvalue.Equal(before.Properties, after.Properties)
}

// NoteUnstableTarget sets runlog.Header.UnstableTarget for a deploy that has failed or was interrupted.
func (c Closer) NoteUnstableTarget(ctx context.Context, h *runlog.Header) (err error) {
	if h.Command != runlog.CommandDeploy || h.Phase == plan.PhaseRollback || isNested(*h) {
		return nil
	}

	h.UnstableTarget, err = c.returnsToUnfinished(ctx, h.State())
	return err
}

// returnsToUnfinished reports whether the journal of a stack, or of a nested stack that it lists, begins with an unfinished resource.
func (c Closer) returnsToUnfinished(ctx context.Context, at addrs.StateAddress) (bool, error) {
	journal, _, err := c.States.Of(at).LoadJournal(ctx)
	if state.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	listed := map[string]bool{}
	for _, seg := range journal.Segments {
		for _, op := range seg.Operations {
			isOldest := !listed[op.LogicalID]
			listed[op.LogicalID] = true

			switch {
			case !isOldest || op.PreviousState == nil:
			case resourcetype.IsStack(op.ResourceType):
				if found, err := c.returnsToUnfinished(ctx, nested.StateOf(at, op.LogicalID)); found || err != nil {
					return found, err
				}
			case unfinished.Of(op.PreviousState) != nil:
				return true, nil
			}
		}
	}
	return false, nil
}
