// Package clock provides the time for all logic that waits or writes timestamps. Production uses Real. The sandbox uses Scaled, which
// shortens waits. Tests use Fake, which they advance themselves.
package clock

import (
	"context"
	"sync"
	"time"
)

// Clock tells the time and waits.
type Clock interface {
	// Now returns the wall-clock time. Even a clock that shortens waits returns the real time, because different processes compare the expiry
	// times of locks.
	Now() time.Time
	// Sleep waits for d, or for less on a scaled clock. If ctx is done first, it returns the context's error.
	Sleep(ctx context.Context, d time.Duration) error
}

// Real is wall-clock time.
type Real struct{}

// Now implements Clock.
func (Real) Now() time.Time { return time.Now() }

// Sleep implements Clock.
func (Real) Sleep(ctx context.Context, d time.Duration) error { return sleep(ctx, d) }

// Scaled is a clock that shortens waits. For example, with a Speed of 10, a wait of one minute takes six seconds. A Speed of 0 means
// "instant": a wait of d takes d/200, and at most 25 ms. That only gives other goroutines a chance to run.
type Scaled struct{ Speed float64 }

// Now implements Clock.
func (Scaled) Now() time.Time { return time.Now() }

// Sleep implements Clock.
func (s Scaled) Sleep(ctx context.Context, d time.Duration) error { return sleep(ctx, s.Wall(d)) }

// Wall is how long a wait of d takes in real time.
func (s Scaled) Wall(d time.Duration) time.Duration {
	if s.Speed > 0 {
		return time.Duration(float64(d) / s.Speed)
	}
	return min(d/200, 25*time.Millisecond)
}

// Span converts a duration in simulated AWS time to real time, by dividing it by Speed.
//
// If Speed is 0 ("instant"), Span returns d unchanged, although Wall would shorten it. In that mode the simulation leaves out AWS's latency
// altogether. Any time that still passes is real processing time, which is not sped up.
func (s Scaled) Span(d time.Duration) time.Duration {
	if s.Speed > 0 {
		return s.Wall(d)
	}
	return d
}

func sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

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

// Now implements Clock.
func (f *Fake) Now() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.now
}

// Sleep implements Clock. It returns once Advance has moved the clock forward by at least d.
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

var (
	_ Clock = Real{}
	_ Clock = Scaled{}
	_ Clock = (*Fake)(nil)
)
