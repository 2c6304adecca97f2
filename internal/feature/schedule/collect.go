package schedule

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/retention"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// Collect starts deleting the runs that are older than age. It stops after a few minutes, and returns the number of runs deleted so far.
// If age is 0, all runs are kept.
func Collect(ctx context.Context, e *run.Engine, age time.Duration) (deleted int, err error) {
	return collect(ctx, e, age, true)
}

func collect(ctx context.Context, e *run.Engine, age time.Duration, begin bool) (deleted int, err error) {
	if age == 0 {
		return 0, nil
	}
	err = advance(ctx, e, "gc", func(pass *retention.Pass) (err error) {
		if pass.Cutoff.After(e.Clock.Now().Add(-age)) {
			*pass = retention.Pass{} // Start over, because the retention period has been extended since this clean-up began.
		}
		if begin {
			pass.Begin(e.Clock.Now(), age)
		}
		if !pass.Done() {
			deleted, err = pass.Continue(ctx, e.Objects, e.Log, e.Clock.Now, endOfSlice(ctx, e))
		}
		return err
	})
	return deleted, err
}
