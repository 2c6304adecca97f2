package run

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/ending"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recoverRun recovers the open operations of a stack's run, merges their results into the state, and closes the run.
func (e stackRun) recoverRun(ctx context.Context, h runlog.Header) (Settled, error) {
	e.leaveQueue(ctx, h)
	settled, err := e.recoverUnderLock(ctx, h)
	if errors.Is(err, state.ErrLockLost) || errors.Is(err, runlog.ErrFenced) {
		// Another process has finished the recovery, or the lock was removed again.
		if now, _ := e.runs().CheckFence(ctx, h); now.Result != "" {
			return e.closeRecovered(ctx, now, now.Result)
		}
		return Settled{RunID: h.RunID, Seconds: 1}, nil
	}
	return settled, err
}

func (e stackRun) recoverUnderLock(ctx context.Context, h runlog.Header) (Settled, error) {
	var file planner.File
	err := runstore.Get(ctx, e.Objects, runstore.PlanKey(h.RunID), &file)
	if runstore.IsAbsent(err) {
		return e.closeInterrupted(ctx, h) // the run died before it had a plan, so it changed nothing
	}
	if err != nil {
		return Settled{}, err
	}

	if ctx, err = e.actingFor(ctx, h); err != nil {
		return Settled{}, err
	}
	if waiting, err := e.lockForRecovery(ctx, &h); waiting || err != nil {
		return Settled{RunID: h.RunID, Seconds: relockSeconds}, err
	}

	ops, err := e.runs().Operations(ctx, h.RunID)
	if err != nil {
		return Settled{}, err
	}
	if err := file.AddUndone(ops); err != nil {
		return Settled{}, err
	}

	children := openChildren(slices.Collect(maps.Values(ops)))
	if err := e.stopNested(ctx, h, children); err != nil {
		return Settled{}, err
	}
	if err := e.unlockNested(ctx, children); err != nil {
		return Settled{}, err
	}

	wait, err := e.executor().Recover(ctx, h, ops)
	if err != nil {
		return Settled{}, err
	}
	if wait > 0 {
		return Settled{RunID: h.RunID, Seconds: int((wait + time.Second - 1) / time.Second)}, nil
	}

	progress, err := scheduler.ProgressOf(ctx, e.Objects, h)
	if err != nil {
		return Settled{}, err
	}
	return e.closeDead(ctx, h, progress, file, ops)
}

// closeDead ends a run whose operations have all been recovered, and releases its lock.
func (e stackRun) closeDead(ctx context.Context, h runlog.Header, progress ending.Progress, file planner.File, ops map[string]runlog.Op) (Settled, error) {
	result, err := e.closer().Recovered(ctx, &h, progress, file, ops)
	if err != nil {
		return Settled{}, err
	}

	if result == runlog.ResultFailed {
		return e.closeInterrupted(ctx, h)
	}
	return e.closeRecovered(ctx, h, result)
}

// unlockNested releases the locks of the nested stacks whose runs have died after they were closed. No other recovery looks at those.
func (e stackRun) unlockNested(ctx context.Context, children []string) error {
	for _, runID := range children {
		child, err := e.runs().Header(ctx, runID)
		if errors.Is(err, runlog.ErrNotFound) {
			continue
		}
		if err == nil && child.Status == runlog.StatusClosed {
			err = e.unlock(ctx, child)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// stopNested passes the cancellation of a dead run on to its nested stacks, as its turns would. If the run has lost its lock, so have
// they, and their executions may still be running.
func (e stackRun) stopNested(ctx context.Context, h runlog.Header, children []string) error {
	if len(children) == 0 {
		return nil
	}

	stop, err := scheduler.CancellationOf(ctx, e.Objects, h)
	if err != nil || stop == nil {
		return err
	}
	if err := e.storeCancellation(ctx, h, *stop); err != nil || !h.LockLost {
		return err
	}

	for _, child := range children {
		if err := e.Revoke(ctx, child); err != nil {
			return err
		}
	}
	return nil
}
