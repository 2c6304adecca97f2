package storage

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

func TestThePausesOfAFailingStep(t *testing.T) {
	want := backofftest.Want{Pauses: "1s 2s 4s 8s 16s 32s", Exhausted: "busy; repeat the command in a few minutes", Cancelled: "context canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		p := &Plan{clock: clk, transient: func(err error) bool { return err != nil }}
		return p.retry(ctx, func(context.Context) error { return errors.New("busy") })
	})
}
