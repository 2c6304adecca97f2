// Package backofftest checks the pauses of a retry loop with a fake clock.
package backofftest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// Want describes what a loop does if every attempt fails.
type Want struct {
	// Pauses lists durations, such as "1s 2s 4s". An entry such as "8s*3" repeats a pause.
	Pauses string
	// Jitter is the fraction by which a pause may be shorter than listed. If it is not 0, at least one pause must be shorter.
	Jitter float64
	// Exhausted is how the loop's error ends after the last attempt. Cancelled is the same if the first pause is interrupted. The text of a
	// nil error is "<nil>".
	Exhausted, Cancelled string
}

// Check runs a loop whose attempts all fail, once to its end and once until its first pause. The loop must use the given clock.
func Check(t *testing.T, want Want, loop func(context.Context, clock.Clock) error) {
	t.Helper()
	clk := &recorder{now: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)}
	if err := loop(t.Context(), clk); !strings.HasSuffix(fmt.Sprint(err), want.Exhausted) {
		t.Errorf("the loop gives up with %q, want %q", err, want.Exhausted)
	}
	limits := parse(t, want.Pauses)
	within := slices.EqualFunc(clk.pauses, limits, func(pause, limit time.Duration) bool {
		return pause <= limit && float64(pause) >= float64(limit)*(1-want.Jitter)
	})
	if !within || (want.Jitter > 0 && slices.Equal(clk.pauses, limits)) {
		t.Errorf("the pauses are %v, want %s with a jitter of %v", clk.pauses, want.Pauses, want.Jitter)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if err := loop(ctx, &recorder{now: clk.now, cancel: cancel}); !strings.HasSuffix(fmt.Sprint(err), want.Cancelled) {
		t.Errorf("the cancelled loop ends with %q, want %q", err, want.Cancelled)
	}
}

func parse(t *testing.T, text string) (pauses []time.Duration) {
	t.Helper()
	for entry := range strings.FieldsSeq(text) {
		duration, times, repeats := strings.Cut(entry, "*")
		pause, err := time.ParseDuration(duration)
		count := 1
		if err == nil && repeats {
			_, err = fmt.Sscan(times, &count)
		}
		if err != nil {
			t.Fatal(err)
		}
		pauses = append(pauses, slices.Repeat([]time.Duration{pause}, count)...)
	}
	return pauses
}

// recorder is a clock that records each pause, and lets it pass at once. If cancel is set, it interrupts the pause instead.
type recorder struct {
	now    time.Time
	pauses []time.Duration
	cancel func()
}

func (r *recorder) Now() time.Time { return r.now }

func (r *recorder) Sleep(ctx context.Context, d time.Duration) error {
	if r.cancel != nil {
		r.cancel()
		return context.Canceled
	}
	r.pauses = append(r.pauses, d)
	r.now = r.now.Add(d)
	return ctx.Err()
}
