// Package clock provides the time for all logic that waits or writes timestamps. Production uses Real. The sandbox uses Scaled, which
// shortens waits. Tests use clocktest.Fake, which they advance themselves.
package clock

import (
	"context"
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

var (
	_ Clock = Real{}
	_ Clock = Scaled{}
)

// Later returns the later of two times.
func Later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
