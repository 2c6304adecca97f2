package durable

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// succeededStacks returns the stacks that the deployment h has deployed. Each stack has a child run of its own, so some stacks can succeed
// even if the deployment fails.
func (t *turn) succeededStacks(ctx context.Context, w Work, h runlog.Header) (map[addrs.StackRef]bool, error) {
	if wasSuperseded(h) {
		return map[addrs.StackRef]bool{}, nil
	}
	if h.Result != runlog.ResultFailed {
		return collections.Set(stackRefsOf(w.Targets)), nil
	}

	children, err := t.childRuns(ctx, h.RunID)
	succeeded := map[addrs.StackRef]bool{}
	for _, child := range children {
		// A stack has a second run if the deletion of its old resources was deferred.
		other, found := succeeded[child.Stack]
		succeeded[child.Stack] = child.Result != "" && child.Result != runlog.ResultFailed && (other || !found)
	}
	return succeeded, err
}

// hasMoved reports whether the current stage has moved resources in an environment.
func (t *turn) hasMoved(ctx context.Context, environment string) (bool, error) {
	for _, e := range runsOfCurrentStage(t.j.Events) {
		if e.Data.Environment != environment {
			continue
		}

		h, err := t.header(ctx, e.Run)
		if err != nil || h.Command == tasks.Refactor {
			return true, err
		}
		if h.RunID == "" {
			continue
		}

		children, err := t.childRuns(ctx, e.Run)
		if err != nil || slices.ContainsFunc(children, func(child runlog.Header) bool { return child.Counts.Moved+child.Counts.MovedOut > 0 }) {
			return true, err
		}
	}
	return false, nil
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
