package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/run/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// relockSeconds is the pause between the attempts of a recovery to take a lost lock again.
const relockSeconds = 10

// Revoke fences the run of a stack before its lock is removed by force. The run then starts no more operations, and counts as dead even if
// its process looks alive. Revoke does nothing for a run that has ended, or that this engine's log does not have.
func (e *Engine) Revoke(ctx context.Context, runID string) error {
	h, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		return nil
	}
	if err != nil || h.Kind != runlog.KindStack {
		return err
	}
	if h, err = e.fence(ctx, h); err != nil || h.Result != "" {
		return err
	}
	return e.recordLostLock(ctx, &h)
}

func (e *Engine) recordLostLock(ctx context.Context, h *runlog.Header) error {
	h.LockLost = true
	stored, err := e.runs().UpdateHeader(ctx, *h)
	if err != nil {
		return fmt.Errorf("recording that run %s has lost its lock: %w", h.RunID, err)
	}
	*h = stored
	return nil
}

// lockForRecovery makes sure that a fenced run holds its lock. If the lock was removed, it records that and takes the lock again. waiting
// is true while somebody else holds it.
func (e stackRun) lockForRecovery(ctx context.Context, h *runlog.Header) (waiting bool, err error) {
	if !h.LockLost {
		if err := e.confirmLocks(ctx, *h); !errors.Is(err, state.ErrLockLost) {
			return false, err
		}
		if _, err := e.runs().CheckFence(ctx, *h); err != nil {
			return false, err
		}
		if err := e.recordLostLock(ctx, h); err != nil {
			return false, err
		}
	}
	if _, err := e.followMove(ctx, h); err != nil {
		return false, err
	}
	r := lock.RunOf(*h)
	r.Operation = stackstate.RecoveryOperation
	attempt, err := e.locker().TakeAgain(ctx, r)
	if attempt.Held != nil {
		why := e.locker().Waiting(ctx, attempt)
		why.Reason = "the run has lost its lock, and needs it to save its results; " + why.Reason
		e.events().Write(ctx, runstore.WaitEvent(*h, why))
		err = e.sleepRealTime(ctx, time.Second)
	}
	if !attempt.Taken {
		return true, err
	}
	if _, err := e.runs().CheckFence(ctx, *h); err != nil {
		return false, err
	}
	return e.followMove(ctx, h)
}

// confirmLocks renews a run's lock. The lock of a nested stack is worth no more than its parent's, because a later deploy of the parent
// does not lock a nested stack that it leaves as it is.
func (e stackRun) confirmLocks(ctx context.Context, h runlog.Header) error {
	files, err := e.runs().Writer(ctx, e.states().Of(h.State()), h)
	if err == nil {
		err = files.Confirm(ctx)
	}
	for err == nil && h.Stack.Name != state.OutermostStack(h.Stack.Name) && h.Parent != "" && h.Parent != h.Root {
		if h, err = e.runs().Header(ctx, h.Parent); err != nil {
			return err
		}
		if h.LockLost {
			return state.ErrLockLost
		}
		_, err = e.states().Of(h.State()).Attach(ctx, h.Owner)
	}
	return err
}

// followMove gives a run the new address of its state, if that was moved while the run had no lock. The old address may have the state of
// another account by now.
func (e stackRun) followMove(ctx context.Context, h *runlog.Header) (moved bool, err error) {
	if h.AccountPrefix {
		return false, nil
	}
	at, err := e.states().Locate(ctx, h.Stack, h.Stack.Account)
	if err != nil || !at.AccountPrefix {
		return false, err
	}
	if err := e.release(ctx, h.State(), *h); err != nil {
		return false, err
	}
	h.AccountPrefix = true
	return true, e.recordLostLock(ctx, h)
}

// recoverPredecessor recovers the stack's previous run if that is still open although the stack has no lock. It returns the step that
// waits for the recovery, or nil. In the other modes than a control plane, the command has done this just before, unless its run has waited.
func (e stackRun) recoverPredecessor(ctx context.Context, h runlog.Header) (*step.Step, error) {
	if !e.mode().Distributed && h.Waiting == nil {
		return nil, nil
	}
	runID, err := e.Log.Head(ctx, h.Stack)
	if err != nil || runID == "" || runID == h.RunID {
		return nil, err
	}
	last, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) || format.IsRefused(err) {
		return nil, nil
	}
	if err != nil || last.Result != "" {
		return nil, err
	}
	if _, err := e.states().Of(last.State()).ReadLock(ctx); !state.IsNotFound(err) {
		return nil, err
	}
	settled, err := e.Settle(ctx, runID)
	if isDamage(err) || format.IsRefused(err) {
		return nil, nil // Somebody has unlocked the stack to get past this run.
	}
	if err != nil || settled.Settled {
		return nil, err
	}
	return &step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: max(settled.Seconds, 1)}, e.returnCapacity(ctx, h.Root)
}
