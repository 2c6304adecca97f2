package s3store

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestThePausesOfAFailingCall(t *testing.T) {
	want := backofftest.Want{Pauses: "50ms 100ms 200ms 400ms 800ms 1600ms", Jitter: 0.5, Exhausted: "busy", Cancelled: "busy\ncontext canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		return (&Store{Clock: clk}).retry(ctx, func(error) bool { return true }, func() error { return errors.New("busy") })
	})
}
