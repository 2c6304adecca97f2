package lock

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/waits"
)

// Run is a run that requests the lock of a stack.
type Run struct {
	ID    string
	Stack addrs.StateAddress
	// Owner and Operation are written into the lock.
	Owner, Operation string
	// Timeout is how long the run waits for the lock. With 0 or less it does not wait.
	Timeout time.Duration
}

// RunOf returns the Run of a header, with no timeout.
func RunOf(h runlog.Header) Run {
	return Run{ID: h.RunID, Stack: h.State(), Owner: h.Owner, Operation: string(h.Command)}
}

// Locker acquires the locks of stacks. It keeps no state in memory, so it is safe for concurrent use.
type Locker struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Clock   clock.Clock
	// Waits reports whether a run still waits for the lock of its stack, which means that it is alive and has no lock and no result.
	Waits func(ctx context.Context, runID string) (bool, error)
	// RecoverHolder recovers the run that holds a lock if its execution has died. free means that the caller may try the lock again. wait
	// is the number of seconds before the recovery can continue.
	RecoverHolder func(ctx context.Context, current state.StandingLock) (free bool, wait int, err error)
	// Header reads a run from this engine's log.
	Header func(ctx context.Context, runID string) (runlog.Header, error)
	// Log optionally lets a refusal say what the holder waits for.
	Log waits.Log
}

// Result is the outcome of one attempt to take a lock.
type Result struct {
	// Taken is true if the run has the lock.
	Taken bool
	// Seconds is how long to wait before the next attempt. If it is 0 and Taken is false, the run does not get the lock.
	Seconds int
	// Held describes the lock that another run holds, and Ahead is the number of runs that arrived earlier. Both are zero while a dead
	// holder is being recovered.
	Held  *state.LockedError
	Ahead int
	// TimedOut is true if the run has waited for its whole timeout.
	TimedOut bool
	// Left is the rest of the timeout of a run in the line.
	Left time.Duration
}

// Take makes one attempt to take the lock, and does not wait. If the lock is held or other runs are ahead, a run with a timeout joins the
// line, and the caller tries again after Result.Seconds.
//
// Take is idempotent: a run that already holds the lock renews it. It lists the line once, and reads the ticket and the header of every
// other waiting run.
func (l Locker) Take(ctx context.Context, r Run) (Result, error) {
	ahead, own, err := l.position(ctx, r)
	if err != nil {
		return Result{}, err
	}
	held, wait, err := l.acquireIfFirst(ctx, r, ahead)
	switch {
	case err != nil || wait > 0:
		return Result{Seconds: wait}, err
	case held == nil && ahead == 0 && own == "":
		return Result{Taken: true}, nil
	case held == nil && ahead == 0:
		return Result{Taken: true}, runstore.Delete(ctx, l.Objects, own)
	case held != nil && held.Holder.Owner == r.Owner:
		// An earlier attempt took the lock, and may have died before it deleted its ticket.
		return Result{Taken: true}, l.Leave(ctx, r)
	}
	result := Result{Held: held, Ahead: ahead}
	if r.Timeout <= 0 {
		return result, nil
	}
	a, err := l.join(ctx, r)
	if err != nil {
		return Result{}, err
	}
	now := l.Clock.Now()
	if !now.Before(a.Until) {
		result.TimedOut = true
		return result, l.Leave(ctx, r)
	}
	result.Seconds = PollSeconds(now.Sub(a.At))
	result.Left = a.Until.Sub(now)
	return result, nil
}

// TakeAgain makes one attempt to take a lock that a run has lost. The run goes ahead of the line, because the state lacks its results.
func (l Locker) TakeAgain(ctx context.Context, r Run) (Result, error) {
	held, wait, err := l.acquire(ctx, r)
	return Result{Taken: err == nil && held == nil && wait == 0, Held: held, Seconds: wait}, err
}

// Waiting describes the wait for a lock that was not taken. It names the holder's run only if this engine's log has it.
func (l Locker) Waiting(ctx context.Context, result Result) runlog.Waiting {
	why := runlog.Waiting{For: runlog.ForLock, Place: result.Ahead + 1}
	if result.Held == nil {
		return why
	}
	why.Reason = "the lock is held by " + result.Held.Standing.Who()
	if runID, ours := layout.RunOfOwner(result.Held.Standing.Owner); ours {
		if h, err := l.Header(ctx, runID); err == nil && h.Status != runlog.StatusClosed {
			why.Run = runID
		}
	}
	return why
}

// Free reports whether no run holds the lock or waits for it. It returns false if a read fails.
func (l Locker) Free(ctx context.Context, r Run) bool {
	ctx = ahead.Read(ctx, l.Objects, l.States.Of(r.Stack).LockKey())
	line, err := l.Objects.List(ctx, l.States.Of(r.Stack).QueuePrefix(), objectstore.Bounds{})
	_, held := l.States.Of(r.Stack).ReadLock(ctx)
	return err == nil && len(line) == 0 && state.IsNotFound(held)
}

// acquireIfFirst takes the lock if no run is ahead, and otherwise only reads it. held is the existing lock. It is nil if this call has
// taken the lock, or if there is none.
func (l Locker) acquireIfFirst(ctx context.Context, r Run, ahead int) (held *state.LockedError, wait int, err error) {
	if ahead == 0 {
		return l.acquire(ctx, r)
	}
	current, err := l.States.Of(r.Stack).ReadLock(ctx)
	switch {
	case state.IsNotFound(err):
		return nil, 0, nil
	case err != nil:
		return nil, 0, err
	}
	held = &state.LockedError{Holder: current.LockInfo, Stack: current.Stack, Region: current.Region, Standing: current, Now: l.Clock.Now()}
	if current.Owner == r.Owner {
		return held, 0, l.renew(ctx, r)
	}
	return held, 0, nil
}

// acquire takes the stack's lock. If a dead run of this engine holds it, acquire recovers that run first, and wait is the number of
// seconds before that recovery can continue. held is the lock if another holder keeps it.
func (l Locker) acquire(ctx context.Context, r Run) (held *state.LockedError, wait int, err error) {
	var locked *state.LockedError
	for range 3 {
		_, err := l.States.Of(r.Stack).Acquire(ctx, r.Owner, r.Operation)
		if err == nil {
			return nil, 0, nil
		}
		if locked = state.AsLocked(err); locked == nil {
			return nil, 0, err
		}
		if locked.Holder.Owner == r.Owner {
			return nil, 0, l.renew(ctx, r)
		}
		free, wait, err := l.RecoverHolder(ctx, locked.Standing)
		if err != nil || wait > 0 {
			return nil, wait, err
		}
		if !free {
			break
		}
	}
	return locked, 0, nil
}

// renew extends the lock that a run already holds.
func (l Locker) renew(ctx context.Context, r Run) error {
	lock, err := l.States.Of(r.Stack).Attach(ctx, r.Owner)
	if err != nil {
		return err
	}
	return lock.Renew(ctx)
}

// PollSeconds returns the number of seconds until the next check of a wait. It grows from 1 through 2, 3 and 5 to 10.
func PollSeconds(waited time.Duration) int {
	for _, step := range []struct {
		until   time.Duration
		seconds int
	}{{2 * time.Second, 1}, {4 * time.Second, 2}, {7 * time.Second, 3}, {20 * time.Second, 5}} {
		if waited < step.until {
			return step.seconds
		}
	}
	return 10
}
