package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// relockSeconds is the pause between the attempts of a recovery to take a lost lock again.
const relockSeconds = 10

// Revoke fences the run of a stack before its lock is removed by force. The run then starts no more operations, and counts as dead even if
// its process looks alive. Its recovery gives up its waits. Revoke does nothing for a run that has ended.
//
// The run of a control plane is not in this engine's log. Revoke only stops its waits, and it then finds that its lock is gone.
func (e *Engine) Revoke(ctx context.Context, runID string) error {
	h, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		return e.stopForeign(ctx, runID)
	}
	if err != nil || h.Kind != runlog.KindStack {
		return err
	}
	if h, err = e.fence(ctx, h); err != nil || h.Result != "" {
		return err
	}
	if !h.LockLost {
		err = e.recordLostLock(ctx, &h)
	}
	return errors.Join(err, StopWaiting(ctx, e, h))
}

// stopForeign stops a run that keeps its documents in this engine's bucket, and its log elsewhere.
func (e *Engine) stopForeign(ctx context.Context, runID string) error {
	_, err := e.Objects.Head(ctx, runstore.RequestKey(runID))
	if runstore.IsAbsent(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return runstore.PutOnce(ctx, e.Objects, runstore.CancelKey(runID), new(e.impliedCancellation()))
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
	locker := e.locker()
	locker.RecoverHolder = e.recoverLockHolder
	attempt, err := locker.TakeAgain(ctx, r)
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

// lockAfterPredecessor is awaitLock for a stack whose previous run may still be open although its lock was removed. That run is recovered
// first, because the state lacks its results. In the other modes than a control plane, the command has done this just before, unless its
// run has waited. With the lock it returns the warnings that the caller has not seen, because it did not follow the recovery.
func (e stackRun) lockAfterPredecessor(ctx context.Context, h runlog.Header, req request.Request) (*step.Step, diag.Diagnostics, error) {
	if !e.mode().Distributed && h.Waiting == nil {
		held, err := e.awaitLock(ctx, h, req)
		return held, nil, err
	}

	last, open, err := e.openPredecessor(ctx, h.Stack, h.RunID)
	if err != nil {
		return nil, nil, err
	}
	if !open {
		held, err := e.awaitLock(ctx, h, req)
		return held, e.leftBy(ctx, last), err
	}

	if held, err := e.lockAfterRecovery(ctx, h, req, last); held != nil || err != nil {
		return held, nil, err
	}
	last, _, err = e.openPredecessor(ctx, h.Stack, h.RunID)
	return nil, e.leftBy(ctx, last), err
}

// lockAfterRecovery takes the lock of a stack whose previous run, last, has no result yet.
func (e stackRun) lockAfterRecovery(ctx context.Context, h runlog.Header, req request.Request, last runlog.Header) (*step.Step, error) {
	wait, locked, err := e.recoverOpen(ctx, last)
	if err != nil {
		return nil, err
	}
	if wait > 0 {
		return e.awaitRecovery(ctx, h, wait)
	}

	if held, err := e.awaitLock(ctx, h, req); held != nil || err != nil || !locked {
		return held, err
	}

	// The lock that this run has found free may have been removed by force since it was read.
	if _, open, err := e.openPredecessor(ctx, h.Stack, h.RunID); err != nil || !open {
		return nil, err
	}
	if err := e.release(ctx, h.State(), h); err != nil {
		return nil, err
	}
	return e.awaitRecovery(ctx, h, 1)
}

// openPredecessor returns the stack's last run before the run successor, and reports whether it still lacks a result.
func (e *Engine) openPredecessor(ctx context.Context, stack addrs.StackRef, successor string) (last runlog.Header, open bool, err error) {
	runID, err := e.Log.Head(ctx, stack)
	if err != nil || runID == "" || runID == successor {
		return last, false, err
	}

	last, err = e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) || format.IsRefused(err) {
		return last, false, nil
	}
	return last, err == nil && last.Result == "", err
}

// recoverUnlocked recovers an open predecessor if the stack has no lock. wait is the number of seconds before the recovery can continue,
// or 0. locked is true if a lock has prevented the recovery.
func (e *Engine) recoverUnlocked(ctx context.Context, stack addrs.StackRef, successor string) (wait int, locked bool, err error) {
	last, open, err := e.openPredecessor(ctx, stack, successor)
	if !open {
		return 0, false, err
	}
	return e.recoverOpen(ctx, last)
}

// recoverOpen is recoverUnlocked for a predecessor that is known to be open.
func (e *Engine) recoverOpen(ctx context.Context, last runlog.Header) (wait int, locked bool, err error) {
	if _, err := e.states().Of(last.State()).ReadLock(ctx); !state.IsNotFound(err) {
		return 0, err == nil, err
	}

	if err := StopWaiting(ctx, e, last); err != nil {
		return 0, false, err
	}
	settled, err := e.Settle(ctx, last.RunID)
	if isDamage(err) || format.IsRefused(err) {
		return 0, false, nil // Somebody has unlocked the stack to get past this run.
	}
	if err != nil || settled.Settled {
		return 0, false, err
	}
	return max(settled.Seconds, 1), false, nil
}
