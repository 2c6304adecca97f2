package objectstore_test

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestThePausesAfterConflicts(t *testing.T) {
	want := backofftest.Want{
		Pauses: "20ms 40ms 80ms 160ms 320ms 640ms 1280ms*3", Jitter: 1,
		Exhausted: "writing shared: other runs keep changing it: " + objectstore.ErrPrecondition.Error(), Cancelled: "writing shared: context canceled",
	}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		store := intercept.Objects(func(intercept.Call, func(objectstore.Store) error) error { return objectstore.ErrPrecondition })
		shared := objectstore.Shared{Store: store, Key: "shared", Clock: clk, Attempts: 10}
		return shared.Update(ctx, func() ([]byte, string, error) { return []byte("body"), "", nil })
	})
}
