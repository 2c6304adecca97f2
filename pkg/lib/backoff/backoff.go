// Package backoff repeats a call within one process, with growing pauses between the attempts.
//
// The engine's retries of resource operations are not here. Their attempts are stored and outlive a process (pkg/engine/internal/retry).
package backoff

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// Policy says how often a call is attempted, and how long the pauses are. It has no state, so goroutines can share one.
type Policy struct {
	// First is the pause after the first attempt. Max limits the later pauses, unless it is 0.
	First, Max time.Duration
	// Factor multiplies each pause to give the next one. The default is 2.
	Factor int
	// Step, if it is not 0, is added to each pause in place of that multiplication.
	Step time.Duration
	// Attempts limits the attempts, including the first one. If it is 0, the caller's test has to end them.
	Attempts int
	// Jitter, if it is set, varies each pause, so that competing callers retry at different times.
	Jitter func(pause time.Duration) time.Duration
	// Interrupted returns the error of Retry if a pause is cut short. Its arguments are the errors of the last attempt and of the clock.
	// By default, Retry returns the clock's error.
	Interrupted func(last, cause error) error
}

// EqualJitter returns a random duration between half of the pause and all of it.
func EqualJitter(pause time.Duration) time.Duration { return pause/2 + rand.N(pause/2) }

// LastError is a value for Policy.Interrupted that reports only the error of the last attempt.
func LastError(last, _ error) error { return last }

// BothErrors is a value for Policy.Interrupted that reports the error of the last attempt, and then that of the clock.
func BothErrors(last, cause error) error { return errors.Join(last, cause) }

// Retry repeats call while it fails with an error for which retryable is true. It returns the error of the last attempt.
func (p Policy) Retry(ctx context.Context, clk clock.Clock, retryable func(error) bool, call func() error) error {
	var last error
	cause := p.Poll(ctx, clk, func() bool {
		last = call()
		return last == nil || !retryable(last)
	})
	switch {
	case cause == nil:
		return last
	case p.Interrupted != nil:
		return p.Interrupted(last, cause)
	}
	return cause
}

// Poll calls done until it returns true or the attempts are used up. It returns an error only if a pause is cut short.
func (p Policy) Poll(ctx context.Context, clk clock.Clock, done func() bool) error {
	for attempt := 1; !done() && attempt != p.Attempts; attempt++ {
		if err := p.Sleep(ctx, clk, attempt); err != nil {
			return err
		}
	}
	return nil
}

// Sleep takes the pause that follows an attempt, of which the first has the number 1. It is for a caller that counts the attempts itself,
// for example because progress resets their number.
func (p Policy) Sleep(ctx context.Context, clk clock.Clock, attempt int) error {
	limit := cmp.Or(p.Max, math.MaxInt64)
	factor := time.Duration(cmp.Or(p.Factor, 2))
	pause := p.First
	for n := 1; n < attempt && pause < limit; n++ {
		switch {
		case p.Step != 0:
			pause = min(pause+p.Step, limit)
		case pause > limit/factor:
			pause = limit
		default:
			pause *= factor
		}
	}
	if p.Jitter != nil {
		pause = p.Jitter(pause)
	}
	return clk.Sleep(ctx, pause)
}
