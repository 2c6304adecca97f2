package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/run/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// MaxWaitForLock is the longest that a run may wait for a lock, in seconds. Every check of the lock adds to the history of the run's
// execution, which has a limit.
const MaxWaitForLock = 2 * 60 * 60

// locker acquires the locks of stacks.
func (e *Engine) locker() lock.Locker {
	return lock.Locker{Objects: e.Objects, States: e.states(), Clock: e.Clock, Waits: e.waitsForLock, RecoverHolder: e.recoverLockHolder, Header: e.runs().Header}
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

// awaitLock takes the stack's lock if it is this run's turn. Otherwise it returns the number of seconds to wait, or a diagnostic if the
// run does not wait or has timed out.
func (e *Engine) awaitLock(ctx context.Context, h runlog.Header, req request.Request) (refused *diag.Diagnostic, wait int, err error) {
	r := lock.RunOf(h)
	r.Timeout = time.Duration(min(req.Options.WaitForLock, MaxWaitForLock)) * time.Second
	result, err := e.locker().Take(ctx, r)
	switch {
	case err != nil || result.Taken:
		return nil, 0, err
	case result.Seconds == 0:
		return e.locker().Diagnostic(ctx, h.Stack.Name, result), 0, nil
	case result.Held == nil && result.Ahead == 0:
		return nil, result.Seconds, nil // a dead run is being recovered
	}
	e.reportWaiting(ctx, h, result)
	return nil, result.Seconds, e.sleepRealTime(ctx, time.Duration(result.Seconds)*time.Second/3)
}

// reportWaiting emits an event whenever the lock's holder or the run's place in the line changes.
func (e *Engine) reportWaiting(ctx context.Context, h runlog.Header, result lock.Result) {
	ev := runstore.RunEvent(h, 0, runlog.WaitingForLock)
	ev.Message = fmt.Sprintf("place %d in the line", result.Ahead+1)
	if result.Held != nil {
		ev.Message = "the lock is held by " + result.Held.Standing.Who() + "; " + ev.Message
	}
	ev.ID = runlog.EventID(0, "lock."+runstore.Digest(ev.Message)[:8], runlog.WaitingForLock, 0)
	e.events().Write(ctx, ev)
}

// prefetchLock starts the reads that unlock needs, so that they overlap with the closing of the run. That is safe because the release is
// conditional on the lock that was read.
func (e *Engine) prefetchLock(ctx context.Context, h runlog.Header) context.Context {
	if h.Kind != runlog.KindStack || h.Command == runlog.CommandPlan {
		return ctx
	}
	return ahead.Read(ctx, e.Objects, lock.ArrivalKey(h.RunID), e.states().Of(h.State()).LockKey())
}

// unlock releases the locks that a closed run still holds.
func (e *Engine) unlock(ctx context.Context, h runlog.Header) error { return e.work(h).unlock(ctx, h) }
