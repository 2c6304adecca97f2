package run

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Settle recovers a run whose execution has died. It fences the run, so that the run's late writes fail, and waits for processes that may
// still be working. Then it recovers every open operation with its original idempotency token, merges the results into the state, writes
// the rollback journal, closes the run and releases its lock.
//
// Settle is idempotent. It may run concurrently with itself or with the live run, because the fence decides which process continues.
func (e *Engine) Settle(ctx context.Context, runID string) (Settled, error) {
	return e.recoverWithCause(ctx, runID, nil)
}

// recoverWithCause is Settle with the error that the run's execution has caught, which may be nil.
func (e *Engine) recoverWithCause(ctx context.Context, runID string, caught *Refusal) (Settled, error) {
	e.memory().EndSave(ctx, e.Clock, runID) // The recovery saves the state itself.

	h, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		// The execution's input was refused before a run was created, so there is nothing to recover.
		return Settled{RunID: runID, Settled: true}, nil
	}
	if err != nil {
		return Settled{}, err
	}
	if h.AccountPrefix, err = e.accountPrefix(ctx, h); err != nil {
		return Settled{}, err
	}
	if h.Result == "" && h.Status != runlog.StatusSettling {
		h.Cause = e.interruptionCause(ctx, h, caught)
		if h, err = e.fence(ctx, h); err != nil {
			return Settled{}, err
		}
	}
	if h.Result != "" {
		if h, err = e.closeHeader(ctx, h, h.Result); err != nil {
			return Settled{}, err
		}
		return Settled{RunID: runID, Settled: true}, e.unlock(ctx, h)
	}
	return e.work(h).recoverRun(ctx, h)
}

// accountPrefix returns that field of a run's header. Release 0.2.0 drops it when it fences a dead run, before it refuses the run's
// request, so the request decides.
func (e *Engine) accountPrefix(ctx context.Context, h runlog.Header) (bool, error) {
	if own := e.States.Account; h.AccountPrefix || h.Kind != runlog.KindStack || own == "" || h.Stack.Account == own {
		return h.AccountPrefix, nil
	}
	req, err := e.Request(ctx, h.RunID)
	if runstore.IsAbsent(err) {
		return false, nil // the run only holds the events of a task
	}
	return err == nil && len(req.Stacks) == 1 && req.Stacks[0].AccountPrefix, err
}

// closeRecovered closes a run with its result and releases its lock.
func (e *Engine) closeRecovered(ctx context.Context, h runlog.Header, result runlog.Result) (Settled, error) {
	h, err := e.closeHeader(ctx, h, result)
	if err != nil {
		return Settled{}, err
	}
	return Settled{RunID: h.RunID, Settled: true}, e.unlock(ctx, h)
}

// closeInterrupted closes a recovered run as failed.
func (e *Engine) closeInterrupted(ctx context.Context, h runlog.Header) (Settled, error) {
	if h.Failure == nil {
		h.Failure = &runlog.Failure{
			Code:    "interrupted",
			Summary: "the run was interrupted",
			Detail:  h.Interruption() + "; what it had done was saved",
		}
		stop, err := e.Cancellation(ctx, h)
		if err != nil {
			return Settled{}, err
		}
		if stop != nil {
			h.Failure.Code = codes.Cancelled
			h.Failure.Summary = stop.Summary()
		}
		if err := e.noteStoredRollout(ctx, &h); err != nil {
			return Settled{}, err
		}
	}
	return e.closeRecovered(ctx, h, runlog.ResultFailed)
}

// recoverRequested handles the janitor's settle action. It does nothing if the execution that has died does not belong to the run.
func (e *Engine) recoverRequested(ctx context.Context, in SettleInput) (Settled, error) {
	if in.Asked == nil || in.Asked.Dead == "" {
		return e.Settle(ctx, in.RunID)
	}
	h, err := e.runs().Header(ctx, in.RunID)
	if errors.Is(err, runlog.ErrNotFound) {
		return Settled{RunID: in.RunID, Settled: true}, nil
	}
	if err != nil {
		return Settled{}, err
	}
	owns, err := e.runs().Owns(ctx, h, in.Asked.Dead)
	if err != nil {
		return Settled{}, err
	}
	if !owns {
		e.logger().LogAttrs(ctx, slog.LevelWarn, "an execution has died that does not carry the run which it names",
			slog.String("run", in.RunID), slog.String("execution", in.Asked.Dead))
		return Settled{RunID: in.RunID, Settled: true}, nil
	}
	if h.Inline {
		in.RunID = h.Parent // it has died with the same execution, and its recovery includes this run
	}
	return e.recoverWithCause(ctx, in.RunID, in.Asked.Error)
}

// fence sets a run's status to SETTLING and raises its epoch, so that the late writes of its own processes fail. It does nothing if the
// run is already fenced or has its result.
func (e *Engine) fence(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	for range 5 {
		if h.Status == runlog.StatusSettling || h.Result != "" {
			return h, nil
		}
		h.Status, h.Epoch = runlog.StatusSettling, h.Epoch+1
		stored, err := e.runs().UpdateHeader(ctx, h)
		if err == nil {
			return stored, nil
		}
		if !errors.Is(err, runlog.ErrConflict) {
			return h, fmt.Errorf("fencing run %s: %w", h.RunID, err)
		}
		// The run is alive, or another process is recovering it.
		if h, err = e.runs().Header(ctx, h.RunID); err != nil {
			return h, err
		}
	}
	return h, fmt.Errorf("fencing run %s: %w", h.RunID, runlog.ErrConflict)
}

// interruptionCause returns the error that ended a run's execution, or "" if it is not known. Callers can read neither executions nor
// logs, so the header has to record the error for them.
func (e *Engine) interruptionCause(ctx context.Context, h runlog.Header, caught *Refusal) string {
	if caught == nil && e.Ending != nil {
		name, err := e.runs().Execution(ctx, h)
		if err == nil {
			caught, err = e.Ending(ctx, name)
		}
		if err != nil {
			e.logger().WarnContext(ctx, "the cause of an interruption could not be read", "run", h.RunID, "error", err)
		}
	}
	if caught == nil {
		return ""
	}
	name := caught.Error
	cause := caught.Cause
	for {
		// A function's error has its message in JSON. The error of a successor is nested in a description of its execution.
		var inner struct{ ErrorMessage, Error, Cause, Status string }
		if json.Unmarshal([]byte(cause), &inner) != nil {
			return state.Printable(scheduler.StartErrorText(name, cause))
		}
		name, cause = cmp.Or(inner.Error, inner.Status, name), cmp.Or(inner.ErrorMessage, inner.Cause)
	}
}

// recoverLockHolder recovers the run that holds a lock if its execution has died. free means that the caller may try the lock again. wait
// is the number of seconds before the recovery can continue.
func (e *Engine) recoverLockHolder(ctx context.Context, held state.StandingLock) (free bool, wait int, err error) {
	return e.recoverHolder(ctx, held, false)
}

// displaceLockHolder is recoverLockHolder for a command that changes the locked stack. The dead run hands its waits to that command.
func (e *Engine) displaceLockHolder(ctx context.Context, held state.StandingLock) (free bool, wait int, err error) {
	return e.recoverHolder(ctx, held, held.Stack != lock.Owners.Name)
}

func (e *Engine) recoverHolder(ctx context.Context, held state.StandingLock, stop bool) (free bool, wait int, err error) {
	runID, ours := layout.RunOfOwner(held.Owner)
	if !ours || held.Unreadable {
		return false, 0, nil
	}
	h, err := e.runs().Header(ctx, runID)
	if errors.Is(err, runlog.ErrNotFound) {
		return false, 0, nil
	}
	if err != nil {
		return false, 0, err
	}
	if h.Status == runlog.StatusClosed && h.Kind == runlog.KindStack && held.Stack == lock.Owners.Name {
		return true, 0, stackRun{e}.release(ctx, lock.Owners, h) // An invocation of the run has taken it and died.
	}
	if h.Status == runlog.StatusClosed && h.Kind == runlog.KindDeployment && h.Command == runlog.CommandDeploy {
		return true, 0, e.taskRunner().Unlock(ctx, h) // A late invocation has taken it for the deployment's moves.
	}
	return e.recoverIfDead(ctx, h, stop)
}

// recoverIfDead recovers a run whose execution has died. It returns whether the run has ended, or the number of seconds before the
// recovery can continue. If it returns neither, the run is alive. If stop is true, a dead run ends its waits.
func (e *Engine) recoverIfDead(ctx context.Context, h runlog.Header, stop bool) (ended bool, wait int, err error) {
	if h.Status != runlog.StatusClosed && !h.LockLost {
		running, err := e.runs().Running(ctx, h)
		if err != nil {
			return false, 0, err
		}
		if running {
			return false, 0, nil
		}
	}
	if stop {
		if err := StopWaiting(ctx, e, h); err != nil {
			return false, 0, err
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
