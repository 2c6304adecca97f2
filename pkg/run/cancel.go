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

// ErrEnded means that a run can't be cancelled, because it has its result or has no decision left to make.
var ErrEnded = errors.New("there is nothing left to cancel")

// Cancel asks a run to stop. The run starts no new operation, waits for those in progress, and saves their results. Cancel returns as soon
// as the cancellation is stored. It is idempotent, and the first caller is the one that is recorded. The error is runlog.ErrNotFound for
// an unknown run, and ErrEnded for a run whose work has ended.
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
	if err != nil || !e.mode().Distributed {
		return err
	}
	if err := e.wakeCancelled(ctx, runID); err != nil { // they notice the cancellation at their next check
		e.logger().WarnContext(ctx, "the waiting runs of a cancelled run could not be woken", "run", runID, "error", err)
	}
	return nil
}

// Cancellation returns the cancellation of a run or of its deployment, or nil if neither was cancelled.
func (e *Engine) Cancellation(ctx context.Context, h runlog.Header) (*scheduler.Cancellation, error) {
	return scheduler.CancellationOf(ctx, e.Objects, h)
}
