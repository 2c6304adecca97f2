package objects

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestThePausesAfterConflicts(t *testing.T) {
	want := backofftest.Want{
		Pauses: "20ms 40ms 80ms 160ms 320ms 640ms 1280ms*13", Jitter: 0.5,
		Exhausted: "20 times in a row: " + objectstore.ErrPrecondition.Error(), Cancelled: "context canceled",
	}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		stored := &memory.Objects{}
		s := &Store{Objects: stored, Clock: clk}
		h, err := s.CreateRun(ctx, runlog.Header{RunID: "run"})
		if err != nil {
			return err
		}
		s.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
			if c.Writes && c.Of == runKey("run") {
				return objectstore.ErrPrecondition
			}
			return do(stored)
		})
		_, err = s.UpdateHeader(ctx, h)
		return err
	})
}
