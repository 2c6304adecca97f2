// Package lock gets a run the lock of its stack: at once, or in the order in which the runs have come. What becomes of a dead run
// that has the lock, and what a refused one is told, is decided elsewhere; so is how the lock is written (package state).
package lock

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Run is who wants the lock of a stack.
type Run struct {
	ID    string
	Stack runlog.StateAddress
	// Owner and Operation are what the lock says of the run.
	Owner, Operation string
	// Patience is for how long it waits. 0 or less takes a no at once.
	Patience time.Duration
}

// RunOf is the run of a header, without patience.
func RunOf(h runlog.Header) Run {
	return Run{ID: h.RunID, Stack: h.State(), Owner: h.Owner, Operation: string(h.Command)}
}

// Locker is where locks are taken.
type Locker struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Clock   clock.Clock
	// Waits reports whether a run still waits for the lock of its stack: it is alive, and has no lock and no result.
	Waits func(ctx context.Context, runID string) (bool, error)
	// Settle ends the run that holds a lock if its execution has died. It reports whether the lock may be tried again, or for
	// how many seconds the run can't be settled yet.
	Settle func(ctx context.Context, standing state.StandingLock) (free bool, wait int, err error)
	// Header reads a run from this engine's log.
	Header func(ctx context.Context, runID string) (runlog.Header, error)
}

// Result is what has come of a try.
type Result struct {
	// Taken: the run has the lock.
	Taken bool
	// Seconds is how long to wait before the next try. 0 without Taken: the run doesn't get the lock.
	Seconds int
	// Held is the lock that stands in the way, and Ahead how many runs came before. Both are empty where a dead run is being
	// settled.
	Held  *state.LockedError
	Ahead int
	// Late: the run has waited for as long as it would.
	Late bool
}

// Take takes the lock when it is the run's turn.
func (d Locker) Take(ctx context.Context, r Run) (Result, error) {
	ahead, own, err := d.look(ctx, r)
	if err != nil {
		return Result{}, err
	}
	held, wait, err := d.inTurn(ctx, r, ahead)
	switch {
	case err != nil || wait > 0:
		return Result{Seconds: wait}, err
	case held == nil && ahead == 0 && own == "":
		return Result{Taken: true}, nil
	case held == nil && ahead == 0:
		return Result{Taken: true}, runstore.Drop(ctx, d.Objects, own)
	case held != nil && held.Holder.Owner == r.Owner:
		// It has the lock since an earlier try, which may have died before it gave up its ticket.
		return Result{Taken: true}, d.Leave(ctx, r)
	}
	no := Result{Held: held, Ahead: ahead}
	if r.Patience <= 0 {
		return no, nil
	}
	a, err := d.arrive(ctx, r)
	if err != nil {
		return Result{}, err
	}
	now := d.Clock.Now()
	if !now.Before(a.Until) {
		no.Late = true
		return no, d.Leave(ctx, r)
	}
	no.Seconds = Pause(now.Sub(a.At))
	return no, nil
}

// Free reports whether nobody has the lock, and nobody stands in the line for it. What can't be read is not free.
func (d Locker) Free(ctx context.Context, r Run) bool {
	ctx = ahead.Read(ctx, d.Objects, d.States.Of(r.Stack).LockKey())
	line, err := d.Objects.List(ctx, d.States.Of(r.Stack).QueuePrefix())
	_, held := d.States.Of(r.Stack).ReadLock(ctx)
	return err == nil && len(line) == 0 && state.IsNotFound(held)
}

// inTurn takes the lock where nobody is ahead; else it only looks who has it. held is the lock that stands, nil where this run has
// taken it or none stands.
func (d Locker) inTurn(ctx context.Context, r Run, ahead int) (held *state.LockedError, wait int, err error) {
	if ahead == 0 {
		return d.acquire(ctx, r)
	}
	standing, err := d.States.Of(r.Stack).ReadLock(ctx)
	switch {
	case state.IsNotFound(err):
		return nil, 0, nil
	case err != nil:
		return nil, 0, err
	}
	held = &state.LockedError{Holder: standing.LockInfo, Stack: standing.Stack, Region: standing.Region, Standing: standing, Now: d.Clock.Now()}
	if standing.Owner == r.Owner {
		return held, 0, d.renew(ctx, r)
	}
	return held, 0, nil
}

// acquire takes the stack's lock for a run. A lock that an earlier run of ours has left is taken over once that run is settled;
// wait says for how many seconds that can't be. held is the lock when somebody else is at work.
func (d Locker) acquire(ctx context.Context, r Run) (held *state.LockedError, wait int, err error) {
	var locked *state.LockedError
	for range 3 {
		_, err := d.States.Of(r.Stack).Acquire(ctx, r.Owner, r.Operation)
		if err == nil {
			return nil, 0, nil
		}
		if locked = state.AsLocked(err); locked == nil {
			return nil, 0, err
		}
		if locked.Holder.Owner == r.Owner {
			return nil, 0, d.renew(ctx, r)
		}
		free, wait, err := d.Settle(ctx, locked.Standing)
		if err != nil || wait > 0 {
			return nil, wait, err
		}
		if !free {
			break
		}
	}
	return locked, 0, nil
}

// renew goes on with the lock that a run has.
func (d Locker) renew(ctx context.Context, r Run) error {
	lock, err := d.States.Of(r.Stack).Attach(ctx, r.Owner)
	if err != nil {
		return err
	}
	return lock.Renew(ctx)
}

// Pause is how many seconds pass until the next look at something that others work on: 1, 1, 2, 3, 5, then 10.
func Pause(waited time.Duration) int {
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
