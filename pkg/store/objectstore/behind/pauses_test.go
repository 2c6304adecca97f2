package behind

import (
	"context"
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestThePausesOfAFailingWrite(t *testing.T) {
	want := backofftest.Want{Pauses: "500ms 1s 2s 4s 8s 16s", Exhausted: "unavailable", Cancelled: "context canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		failing := intercept.Objects(func(intercept.Call, func(objectstore.Store) error) error { return errors.New("unavailable") })
		s := New(failing, clk, func(string) (Kind, string) { return Note, "run" })
		if _, err := s.Put(ctx, "note", []byte("body"), objectstore.Condition{}); err != nil {
			return err
		}
		return s.Wait(context.WithoutCancel(ctx))
	})
}
