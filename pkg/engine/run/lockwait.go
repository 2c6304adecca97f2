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
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

// MaxWaitForLock is the longest that a run may wait for a lock, in seconds. Every check of the lock adds to the history of the run's
// execution, which has a limit.
const MaxWaitForLock = 2 * 60 * 60

// locker acquires the locks of stacks.
func (e *Engine) locker() lock.Locker {
	return lock.Locker{
		Objects: e.Objects, States: e.states(), Clock: e.Clock, Waits: e.waitsForLock, RecoverHolder: e.displaceLockHolder, Header: e.runs().Header, Log: e.Log,
	}
}

// waitsForLock reports whether a run still waits for the lock of its stack.
func (e *Engine) waitsForLock(ctx context.Context, runID string) (bool, error) {
	h, err := e.runs().Header(ctx, runID)
	switch {
	case errors.Is(err, runlog.ErrNotFound):
		return false, nil
	case err != nil:
		return false, err
	case h.Status != runlog.StatusNew || h.Result != "":
		return false, nil // it has the lock, or has ended
	}
	running, err := e.runs().Running(ctx, h)
	if err != nil {
		return false, err
	}
	return running, nil
}

// lockCheck is the longest wait for a holder that wakes the run when it ends. It bounds how long a dead holder goes unnoticed.
const lockCheck = 30 * time.Second

// awaitLock takes the stack's lock if it is this run's turn, and returns nil. Otherwise it returns the step that waits, or that ends a
// run which does not wait or has timed out.
func (e *Engine) awaitLock(ctx context.Context, h runlog.Header, req request.Request) (*step.Step, error) {
	r := lock.RunOf(h)
	r.Timeout = time.Duration(min(req.Options.WaitForLock, MaxWaitForLock)) * time.Second
	result, err := e.locker().Take(ctx, r)
	switch {
	case err != nil || result.Taken:
		return nil, err
	case result.Seconds == 0:
		return e.refuseAtGate(ctx, h, diag.Diagnostics{*e.locker().Diagnostic(ctx, h.Stack, result)})
	case result.Held == nil && result.Ahead == 0: // a dead run is being recovered
		return e.awaitRecovery(ctx, h, result.Seconds)
	}
	why := e.locker().Waiting(ctx, result)
	why.Reason = texts.JoinNonEmpty("; ", why.Reason, fmt.Sprintf("place %d in the line", why.Place))
	pause := time.Duration(result.Seconds) * time.Second
	if e.mode().Distributed && why.Run != "" {
		pause = min(lockCheck, result.Left)
	}
	return e.waitAtGate(ctx, h, req, why, pause)
}

// awaitRecovery returns the step with which a run waits for the recovery of its stack's previous run, and emits what that waits for.
func (e *Engine) awaitRecovery(ctx context.Context, h runlog.Header, seconds int) (*step.Step, error) {
	why := runlog.Waiting{For: runlog.ForLock, Reason: "an interrupted run of the stack is being recovered"}
	if previous, err := e.Log.Head(ctx, h.Stack); err == nil && previous != "" {
		open, _ := waits.Of(ctx, e.Log, previous) // Events are best effort.
		described := waits.Describe(open, waits.Wait.String)
		why.Reason = texts.JoinNonEmpty(", which waits for ", why.Reason, described.Plain)
		why.Advised = described.Advised
	}
	e.events().Write(ctx, runstore.WaitEvent(h, why))

	return &step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: seconds}, e.returnCapacity(ctx, h.Root)
}

// prefetchLock starts the reads that unlock needs, so that they overlap with the closing of the run. That is safe because the release is
// conditional on the lock that was read.
func (e *Engine) prefetchLock(ctx context.Context, h runlog.Header) context.Context {
	if h.Kind != runlog.KindStack || h.Command == runlog.CommandPlan {
		return ctx
	}
	return ahead.Read(ctx, e.Objects, lock.ArrivalKey(h.RunID), e.states().Of(h.State()).LockKey())
}

// unlock releases the locks that a closed run still holds, and wakes the runs that wait for it.
func (e *Engine) unlock(ctx context.Context, h runlog.Header) error {
	if err := e.work(h).unlock(ctx, h); err != nil {
		return err
	}
	e.wakeFollowers(ctx, h)
	return nil
}
