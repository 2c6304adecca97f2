package run

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ErrEnded: a run has its result, or nothing is left for it to decide, so that it can't be cancelled.
var ErrEnded = errors.New("there is nothing left to cancel")

// Cancel asks a run to end: nothing new is begun, what is in flight is followed to its end, and what was done is
// saved. It returns as soon as that is durable, and may be repeated; the first one is who has cancelled. The error is
// runlog.ErrNotFound for a run that nobody knows, and ErrEnded for one whose work has ended.
func (e *Engine) Cancel(ctx context.Context, runID, by string) error {
	h, err := e.runs().Header(ctx, runID)
	if err != nil {
		return fmt.Errorf("cancelling run %s: %w", runID, err)
	}
	switch {
	case h.Result != "" || h.Status == runlog.StatusClosed:
		return fmt.Errorf("cancelling run %s: it has ended as %s: %w", runID, h.Result, ErrEnded)
	case h.Status == runlog.StatusSettling:
		return fmt.Errorf("cancelling run %s: its execution has died, and the run is being recovered: %w", runID, ErrEnded)
	}
	if done, err := scheduler.WorkDone(ctx, e.Objects, h); err != nil || done {
		if err != nil {
			return err
		}
		return fmt.Errorf("cancelling run %s: its work is done, and it is about to end: %w", runID, ErrEnded)
	}
	err = runstore.PutOnce(ctx, e.Objects, runstore.CancelKey(runID), &scheduler.Cancellation{By: state.Printable(by), At: e.Clock.Now().UTC()})
	if err == nil && h.Status == runlog.StatusNew && h.Kind == runlog.KindDeployment {
		e.wakeAtGate(ctx, runID)
	}
	return err
}

// Cancellation returns who has cancelled a run or the deployment that it belongs to, nil when nobody has.
func (e *Engine) Cancellation(ctx context.Context, h runlog.Header) (*scheduler.Cancellation, error) {
	return scheduler.CancellationOf(ctx, e.Objects, h)
}
