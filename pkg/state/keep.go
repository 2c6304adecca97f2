package state

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// renewEvery is the interval between lock renewals. If a renewal fails, there is time for five more attempts before the lock expires.
	renewEvery = LockTTL / 6
	// renewRetry is the pause before retrying a failed renewal, if the lock was not lost.
	renewRetry = 15 * time.Second
	// staleMargin is a safety margin. If the lock can't be renewed, the caller's work is cancelled this long before the lock expires.
	staleMargin = LockTTL / 6
)

// Keep renews the lock in the background while the caller works. The returned context is cancelled when ctx is done or the stop function
// is called. It is also cancelled, with the cause ErrLockLost, if the lock is lost or can't be renewed well before it expires. The stop
// function waits for the renewals to end, but does not release the lock.
//
// Deprecated: Call [Lock.Renew] before each step of the work.
func (l *Lock) Keep(ctx context.Context) (kept context.Context, stop func()) {
	kept, cancel := context.WithCancelCause(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := l.renewLoop(kept); err != nil {
			cancel(err)
		}
	}()
	return kept, func() {
		cancel(context.Canceled)
		<-done
	}
}

func (l *Lock) renewLoop(ctx context.Context) error {
	c := l.store.clock()
	due := c.Now().Add(renewEvery)
	for {
		// A clock that runs faster than real time can return from Sleep early, so check the time again after each sleep.
		if now := c.Now(); now.Before(due) {
			if c.Sleep(ctx, due.Sub(now)) != nil {
				return nil
			}
			continue
		}
		err := l.Renew(ctx)
		switch end := time.UnixMilli(l.Info().ExpiresAt); {
		case err == nil:
			due = c.Now().Add(renewEvery)
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, ErrLockLost):
			return err
		case !c.Now().Add(renewRetry).Before(end.Add(-staleMargin)):
			return fmt.Errorf("the lock of stack %s in %s could not be renewed: %w: %w", l.Stack, l.Region, ErrLockLost, err)
		default:
			due = c.Now().Add(renewRetry)
		}
	}
}
