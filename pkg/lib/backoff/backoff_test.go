package backoff

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

var errBusy = errors.New("busy")

func isBusy(err error) bool { return errors.Is(err, errBusy) }

func TestAPolicyGivesItsPausesAndErrors(t *testing.T) {
	const second = time.Second
	for name, c := range map[string]struct {
		policy Policy
		want   backofftest.Want
	}{
		"pauses double":                   {Policy{First: second, Attempts: 4}, backofftest.Want{Pauses: "1s 2s 4s", Cancelled: "context canceled"}},
		"many attempts stay at the limit": {Policy{First: second, Max: 3 * second, Attempts: 200}, backofftest.Want{Pauses: "1s 2s 3s*197"}},
		"a factor multiplies":             {Policy{First: second, Factor: 4, Attempts: 4}, backofftest.Want{Pauses: "1s 4s 16s"}},
		"a step adds":                     {Policy{First: second, Step: second, Max: 3 * second, Attempts: 5}, backofftest.Want{Pauses: "1s 2s 3s*2"}},
		"jitter shortens":                 {Policy{First: second, Attempts: 3, Jitter: EqualJitter}, backofftest.Want{Pauses: "1s 2s", Jitter: 0.5}},
		"the last error is reported":      {Policy{First: second, Attempts: 2, Interrupted: LastError}, backofftest.Want{Pauses: "1s", Cancelled: "busy"}},
		"both errors are reported": {
			Policy{First: second, Attempts: 2, Interrupted: BothErrors}, backofftest.Want{Pauses: "1s", Cancelled: "busy\ncontext canceled"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.want.Exhausted = "busy"
			backofftest.Check(t, c.want, func(ctx context.Context, clk clock.Clock) error {
				return c.policy.Retry(ctx, clk, isBusy, func() error { return errBusy })
			})
		})
	}
}

func TestASuccessOrAPermanentErrorEndsTheAttempts(t *testing.T) {
	for _, outcome := range []error{nil, errors.New("denied")} {
		attempts := 0
		err := Policy{}.Retry(t.Context(), clock.Real{}, isBusy, func() error {
			if attempts++; attempts < 3 {
				return errBusy
			}
			return outcome
		})
		if !errors.Is(err, outcome) || attempts != 3 {
			t.Errorf("%d attempts end with %v, want 3 and %v", attempts, err, outcome)
		}
	}
}
