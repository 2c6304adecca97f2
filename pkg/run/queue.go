package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// MaxWaitForLock is the longest that a run may wait for a lock, in seconds. Every look at the lock adds to the history of the
// run's execution, which has a limit.
const MaxWaitForLock = 2 * 60 * 60

// locker is where this engine takes the locks of stacks.
func (e *Engine) locker() lock.Locker {
	return lock.Locker{Objects: e.Objects, States: e.states(), Clock: e.Clock, Waits: e.waitsForLock, Settle: e.recoverLockHolder, Header: e.runs().Header}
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

// recoverLockHolder ends the run that holds a lock if its execution has died. It reports whether the lock may be
// tried again, or for how many seconds the run can't be settled yet.
func (e *Engine) recoverLockHolder(ctx context.Context, standing state.StandingLock) (free bool, wait int, err error) {
	runID, ours := state.RunOfOwner(standing.Owner)
	if !ours || standing.Unreadable {
		return false, 0, nil
	}
	h, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		return false, 0, nil
	}
	if err != nil {
		return false, 0, err
	}
	return e.recoverIfDead(ctx, h)
}

// recoverIfDead ends a run whose execution has died. It reports whether the run has ended, or for how many seconds it can't be
// settled yet; neither: it is alive.
func (e *Engine) recoverIfDead(ctx context.Context, h runlog.Header) (ended bool, wait int, err error) {
	if h.Status != runlog.StatusClosed {
		running, err := e.runs().Running(ctx, h)
		if err != nil {
			return false, 0, err
		}
		if running {
			return false, 0, nil
		}
	}
	settled, err := e.Settle(ctx, h.RunID)
	if err != nil {
		return false, 0, fmt.Errorf("recovering run %s: %w", h.RunID, err)
	}
	if !settled.Settled {
		return false, max(settled.Seconds, 1), nil
	}
	return true, 0, nil
}

// recoverBeforeRollback has the run settled that holds a stack's lock, if it is dead: only then does the rollback journal tell what
// there is to undo. While somebody is at work on the stack a rollback is refused, and never finds "nothing to undo".
func (e *Engine) recoverBeforeRollback(ctx context.Context, req request.Request, s request.Stack) (diag.Diagnostics, error) {
	held, err := e.states().Of(s.State()).ReadLock(ctx)
	if state.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if run, ours := state.RunOfOwner(held.Owner); ours && run == req.RunID {
		return nil, nil
	}
	free, wait, err := e.recoverLockHolder(ctx, held)
	if err != nil || free {
		return nil, err
	}
	d := diag.Diagnostic{
		Severity: diag.Error, Summary: "stack " + s.Name + " can't be rolled back while another run has its lock",
		Detail: "its lock is held by " + held.Who(), Next: "Wait for the end of that run, or cancel it, and roll back then.",
	}
	if wait > 0 {
		d.Summary = "what an interrupted run has begun on stack " + s.Name + " is not recovered yet"
		d.Next = fmt.Sprintf("Roll back again in %s.", time.Duration(wait)*time.Second)
	}
	return diag.Diagnostics{d}, nil
}

// awaitLock takes the stack's lock when it is this run's turn. Else it says for how many seconds to wait, or, for a run
// that does not wait or has waited long enough, what is in the way.
func (e *Engine) awaitLock(ctx context.Context, h runlog.Header, req request.Request) (refused *diag.Diagnostic, wait int, err error) {
	r := lock.RunOf(h)
	r.Patience = time.Duration(min(req.Options.WaitForLock, MaxWaitForLock)) * time.Second
	answer, err := e.locker().Take(ctx, r)
	switch {
	case err != nil || answer.Taken:
		return nil, 0, err
	case answer.Seconds == 0:
		return e.locker().InTheWay(ctx, h.Stack.Name, answer), 0, nil
	case answer.Held == nil && answer.Ahead == 0:
		return nil, answer.Seconds, nil // a dead run is being settled
	}
	e.reportWaiting(ctx, h, answer)
	return nil, answer.Seconds, e.linger(ctx, time.Duration(answer.Seconds)*time.Second/3)
}

// awaitEarlier waits until the run of the upload before has ended, and settles it if it has died. It returns for how many
// seconds to wait, 0 when it is this run's turn.
func (e *Engine) awaitEarlier(ctx context.Context, h runlog.Header, after string) (int, error) {
	if after == "" {
		return 0, nil
	}
	earlier, err := e.runs().Header(ctx, after)
	switch {
	case errors.Is(err, runlog.ErrNotFound):
		return 0, nil
	case err != nil:
		return 0, err
	case earlier.Status == runlog.StatusClosed:
		return 0, nil
	}
	if ended, wait, err := e.recoverIfDead(ctx, earlier); err != nil || ended || wait > 0 {
		return wait, err
	}
	// The earlier run may wait for days, for an approval. Growing pauses keep this run's history short.
	waited := e.Clock.Now().Sub(h.CreatedAt)
	seconds := max(lock.Pause(waited), int(waited.Seconds())/20)
	return seconds, e.linger(ctx, time.Duration(seconds)*time.Second/3)
}

// reportWaiting writes an event whenever it changes for what the run waits.
func (e *Engine) reportWaiting(ctx context.Context, h runlog.Header, no lock.Result) {
	ev := runstore.RunEvent(h, 0, runlog.WaitingForLock)
	ev.Message = fmt.Sprintf("place %d in the line", no.Ahead+1)
	if no.Held != nil {
		ev.Message = "the lock is held by " + no.Held.Standing.Who() + "; " + ev.Message
	}
	ev.ID = runlog.EventID(0, "lock."+runstore.Digest(ev.Message)[:8], runlog.WaitingForLock, 0)
	e.events().Write(ctx, ev)
}

// awaitMacros answers for a run whose stacks can't be planned before their macros have run.
func (e *Engine) awaitMacros(ctx context.Context, h runlog.Header, running *resolver.MacroRunning) step.Step {
	for _, s := range running.Stacks {
		ev := runstore.RunEvent(h, 0, runlog.RunningMacros)
		ev.ID = runlog.EventID(0, "macros."+runstore.Digest(runstore.StackID(s))[:8], runlog.RunningMacros, 0)
		ev.Stack, ev.Account, ev.Region = s.Name, s.Account, s.Region
		ev.Message = "CloudFormation runs the macros of its template"
		e.events().Write(ctx, ev)
	}
	return step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: max(int(running.Wait.Seconds()), 1)}
}
