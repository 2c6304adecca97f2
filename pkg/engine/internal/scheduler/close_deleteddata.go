package scheduler

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// `slipway rollback` refuses after a cleanup that has deleted a stateful resource. This file finds runlog.Header.DeletedData, so that no
// result advises that command.

// hasDeletedData reports whether the cleanup of a deploy has deleted a stateful resource of its own stack.
func hasDeletedData(p plan.Plan, ops map[string]runlog.Op) bool {
	return slices.ContainsFunc(p.Operations, func(planned plan.Operation) bool {
		op := ops[planned.ID]
		deleted := op.Action == plan.ActionDelete && op.Status == runlog.OpSucceeded && !runstore.Unchanged(op)
		return deleted && planned.Phase == plan.PhaseCleanup && planrisk.IsStore(planned.Type)
	})
}

// InheritDeletedData sets h.DeletedData of a deploy that has not succeeded, if a run that its rollback would revert too has deleted data.
// Those are the cleanups of its nested stacks, and the earlier deploys in its rollback journal.
func (c Closer) InheritDeletedData(ctx context.Context, h *runlog.Header, ops map[string]runlog.Op, ws *workingstate.State) error {
	if h.DeletedData || h.Command != runlog.CommandDeploy {
		return nil
	}

	runs, err := c.earlierInJournal(ctx, *h, ws)
	if err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		if operation.RoleOf(id).Old && ops[id].ChildRun != "" {
			runs = append(runs, ops[id].ChildRun)
		}
	}

	for _, id := range runs {
		other, err := c.Runs.Header(ctx, id)
		if err != nil && !errors.Is(err, runlog.ErrNotFound) {
			return err
		}
		h.DeletedData = h.DeletedData || other.DeletedData
	}
	return nil
}

// earlierInJournal returns the IDs of the other runs that the stack's rollback journal has.
func (c Closer) earlierInJournal(ctx context.Context, h runlog.Header, ws *workingstate.State) (runs []string, _ error) {
	journal, _, err := c.States.Of(h.State()).LoadJournal(ctx)
	if state.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, seg := range journal.Segments {
		if seg.RunID != "" && seg.RunID != h.RunID && !ws.Obsolete(seg) {
			runs = append(runs, seg.RunID)
		}
	}
	return runs, nil
}
