package executor

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// neverGone finds every resource.
type neverGone struct{ provider.Provider }

func (neverGone) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	return provider.Snapshot{}, nil
}

func TestThePausesWhileAnOutcomeIsUnknown(t *testing.T) {
	want := backofftest.Want{Pauses: "1s 2s 4s 8s 16s", Exhausted: "<nil>", Cancelled: "context canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		_, err := Executor{Clock: clk}.observe(ctx, Invocation{}, &providerCall{provider: neverGone{}}, runlog.Op{})
		return err
	})
}
