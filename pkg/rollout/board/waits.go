package board

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// currentRun is a deployment of a rollout's current step or revert.
type currentRun struct {
	environment string
	waits       bool
	// approval is the request of the deployment, or of one of its stacks.
	approval *standing.Pending
}

// currentRuns returns the deployments of a rollout's current step or revert that exist, the newest first.
func (r *reader) currentRuns(ctx context.Context, events []eventlog.Event) (runs []currentRun, _ error) {
	for _, e := range eventlog.CurrentRuns(events) {
		h, err := r.Log.Store.Header(ctx, e.Run)
		if errors.Is(err, runlog.ErrNotFound) { // The event precedes the run.
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("reading run %s: %w", e.Run, err)
		}

		approval, err := r.approvalOf(ctx, h)
		if err != nil {
			return nil, fmt.Errorf("reading what run %s waits for: %w", e.Run, err)
		}
		runs = append(runs, currentRun{environment: e.Data.Environment, waits: h.Waiting != nil && h.Status != runlog.StatusClosed, approval: approval})
	}
	return runs, nil
}

// approvalOf returns the request that a run waits for, or else that of a run which it has started. It finds those through the run's
// operations, because the rollout function may not list runs.
func (r *reader) approvalOf(ctx context.Context, h runlog.Header) (*standing.Pending, error) {
	if pending := standing.PendingOf(h); pending != nil || h.Status != runlog.StatusOpen {
		return pending, nil
	}

	ops, err := r.Log.Store.Ops(ctx, h.RunID)
	if err != nil {
		return nil, err
	}
	for _, op := range ops {
		if op.ChildRun == "" || op.Status.Ended() {
			continue
		}

		child, err := r.Log.Store.Header(ctx, op.ChildRun)
		if errors.Is(err, runlog.ErrNotFound) { // A parent names its child before that exists.
			continue
		}
		if err != nil {
			return nil, err
		}
		if pending, err := r.approvalOf(ctx, child); pending != nil || err != nil {
			return pending, err
		}
	}
	return nil, nil
}
