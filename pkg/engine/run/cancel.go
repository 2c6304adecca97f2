package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ErrEnded means that a run can't be cancelled, because it has its result or has no decision left to make.
var ErrEnded = errors.New("there is nothing left to cancel")

// Cancel asks a run to stop. The run starts no new operation, finishes its writes, and leaves the resources that are not stable yet
// unfinished. That also holds for a run that is being recovered.
//
// Cancel returns as soon as the cancellation is stored. It is idempotent, and the first caller is the one that is recorded. The error
// is runlog.ErrNotFound for an unknown run, and ErrEnded for a run whose work has ended.
func (e *Engine) Cancel(ctx context.Context, runID, by string) error {
	h, err := e.runs().Header(ctx, runID)
	if err != nil {
		return fmt.Errorf("cancelling run %s: %w", runID, err)
	}
	if h.Result != "" || h.Status == runlog.StatusClosed {
		return fmt.Errorf("cancelling run %s: it has ended as %s: %w", runID, h.Result, ErrEnded)
	}

	progress, err := scheduler.ProgressOf(ctx, e.Objects, h)
	if err != nil {
		return err
	}
	if progress.Done {
		return fmt.Errorf("cancelling run %s: its work is done, and it is about to end: %w", runID, ErrEnded)
	}

	err = e.storeCancellation(ctx, h, scheduler.Cancellation{By: state.Printable(by), At: e.Clock.Now().UTC()})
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
	stop, err := scheduler.CancellationOf(ctx, e.Objects, h)
	if stop == nil || !stop.Implied {
		return stop, err
	}
	if h.Root == "" || h.Root == h.RunID {
		return nil, nil
	}
	return scheduler.CancellationOf(ctx, e.Objects, runlog.Header{RunID: h.Root})
}

// StopWaiting makes the recovery of a stack's dead run hand its waits to the next run, as a cancellation would. It is for a command that
// is about to change that stack. It is idempotent, and does nothing for any other run.
func StopWaiting(ctx context.Context, e *Engine, h runlog.Header) error {
	if h.Kind != runlog.KindStack || h.Status == runlog.StatusNew || h.Result != "" {
		return nil
	}
	return e.storeCancellation(ctx, h, e.impliedCancellation())
}

func (e *Engine) impliedCancellation() scheduler.Cancellation {
	return scheduler.Cancellation{At: e.Clock.Now().UTC(), Implied: true}
}

// storeCancellation stores a cancellation for a run, and for the open runs of its nested stacks, which don't check that of their parent.
// The runs of a deployment do check it.
func (e *Engine) storeCancellation(ctx context.Context, h runlog.Header, stop scheduler.Cancellation) error {
	if err := runstore.PutOnce(ctx, e.Objects, runstore.CancelKey(h.RunID), &stop); err != nil || h.Kind != runlog.KindStack {
		return err
	}

	ops, err := e.Log.Ops(ctx, h.RunID)
	if errors.Is(err, runlog.ErrNotFound) || isDamage(err) || format.IsRefused(err) {
		return nil // The run has not begun, or its recovery reports the damage.
	}
	for _, child := range openChildren(ops) {
		err = errors.Join(err, e.storeCancellation(ctx, runlog.Header{RunID: child, Kind: runlog.KindStack}, stop))
	}
	return err
}

// openChildren returns the runs that open operations have started, in the order of the operations' IDs.
func openChildren(ops []runlog.Op) (runIDs []string) {
	for _, op := range slices.SortedFunc(slices.Values(ops), func(a, b runlog.Op) int { return cmp.Compare(a.OpID, b.OpID) }) {
		if op.ChildRun != "" && !op.Status.Ended() {
			runIDs = append(runIDs, op.ChildRun)
		}
	}
	return runIDs
}
