// Package clocktest has a clock that tests advance themselves.
package clocktest

import (
	"context"
	"sync"
	"time"
)

// Fake is a clock that stands still until Advance moves it. The zero value starts at the zero time;
// use NewFake for a start of your choice. It is safe for concurrent use.
type Fake struct {
	mu      sync.Mutex
	now     time.Time
	waiters []waiter
	// AutoAdvance makes Sleep advance the clock by the requested duration and return immediately. Use it to test code without a second
	// goroutine that calls Advance.
	AutoAdvance bool
}

type waiter struct {
	until time.Time
	done  chan struct{}
}

// NewFake returns a fake clock that is set to the given time.
func NewFake(start time.Time) *Fake { return &Fake{now: start} }

// Now implements clock.Clock.
func (f *Fake) Now() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.now
}

// Sleep implements clock.Clock. It returns once Advance has moved the clock forward by at least d.
func (f *Fake) Sleep(ctx context.Context, d time.Duration) error {
	f.mu.Lock()
	if d <= 0 || f.AutoAdvance {
		if d > 0 {
			f.advance(d)
		}
		f.mu.Unlock()
		return ctx.Err()
	}
	w := waiter{until: f.now.Add(d), done: make(chan struct{})}
	f.waiters = append(f.waiters, w)
	f.mu.Unlock()
	select {
	case <-w.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Advance moves the clock forward and wakes every Sleep call whose duration has elapsed.
func (f *Fake) Advance(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.advance(d)
}

func (f *Fake) advance(d time.Duration) {
	f.now = f.now.Add(d)
	left := f.waiters[:0]
	for _, w := range f.waiters {
		if w.until.After(f.now) {
			left = append(left, w)
			continue
		}
		close(w.done)
	}
	f.waiters = left
}

// Sleepers is the number of goroutines that wait on the clock now.
func (f *Fake) Sleepers() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.waiters)
}
