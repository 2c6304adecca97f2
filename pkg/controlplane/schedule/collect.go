package schedule

import (
	"context"
	"errors"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Collect starts deleting the runs that are older than age. It stops after a few minutes, and returns the number of runs deleted so far.
// If age is 0, all runs are kept. It always deletes the responses of custom resources that no run will read.
func Collect(ctx context.Context, e *run.Engine, age time.Duration) (deleted int, err error) {
	failed := eraseLateResponses(ctx, e)
	deleted, err = collect(ctx, e, age, true)
	return deleted, errors.Join(failed, err)
}

func eraseLateResponses(ctx context.Context, e *run.Engine) error {
	responses, err := retention.FindLateResponses(ctx, e.Objects, e.Log, e.Clock.Now())
	if _, denied := errors.AsType[*objectstore.DeniedError](err); denied {
		return nil // The janitor can't read a lock under another state prefix, so the responses stay while there is one.
	}
	if err != nil {
		return err
	}
	erasing := &objectstore.ErasingStore{Store: e.Objects}
	err = retention.EraseResponses(ctx, erasing, retention.ResponseKeys(responses)...)
	return errors.Join(err, erasing.Failure)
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
