package durable

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// outcome is what a deployment has done to one of its stacks.
type outcome struct {
	succeeded bool
	// rolledBack is true if a rollback has reverted all that the deployment has done to the stack.
	rolledBack bool
}

// outcomes returns the outcome of each stack that the deployment h has reached. Each stack has a child run of its own, so some stacks can
// succeed even if the deployment fails.
func (t *turn) outcomes(ctx context.Context, w Work, h runlog.Header) (map[addrs.StackRef]outcome, error) {
	all := map[addrs.StackRef]outcome{}
	if wasSuperseded(h) {
		return all, nil
	}
	if h.Result != runlog.ResultFailed {
		for _, target := range w.Targets {
			all[target.Place] = outcome{succeeded: true}
		}
		return all, nil
	}

	children, err := t.childRuns(ctx, h.RunID)
	if err != nil {
		return nil, err
	}
	for _, child := range children {
		moved := child.Counts.Moved+child.Counts.MovedOut > 0 // A rollback does not revert moves.
		o := outcome{
			succeeded:  child.Result != "" && child.Result != runlog.ResultFailed,
			rolledBack: child.Rollback == runlog.RollbackComplete && !moved,
		}

		// A stack has a second run if the deletion of its old resources was deferred.
		if other, found := all[child.Stack]; found {
			o.succeeded = o.succeeded && other.succeeded
			o.rolledBack = o.rolledBack && other.rolledBack
		}
		all[child.Stack] = o
	}
	return all, nil
}

// childRuns returns the headers of the child runs that the given run has started.
func (e *Engine) childRuns(ctx context.Context, runID string) ([]runlog.Header, error) {
	ops, err := e.Runs.Log.Ops(ctx, runID)
	if err != nil {
		return nil, err
	}

	ops = slices.DeleteFunc(ops, func(op runlog.Op) bool { return op.ChildRun == "" })
	return parallel.Map(ops, func(op runlog.Op) (runlog.Header, error) { return e.header(ctx, op.ChildRun) })
}
