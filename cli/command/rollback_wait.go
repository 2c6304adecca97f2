package command

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// awaitLock says why the plan of a rollback waits, if it does so for a lock. It returns when it has said that, or the plan has ended. It
// leaves errors to the next read of the run.
func (c *change) awaitLock(ctx context.Context, runID string) {
	for c.Clock.Sleep(ctx, approvalPoll) == nil {
		h, err := c.plane.Log().Header(ctx, runID)
		if err != nil || h.Status != runlog.StatusNew {
			return
		}
		if h.Waiting.Kind() == runlog.ForLock {
			c.Streams.Notice("Waiting for up to %s, because %s.", c.options.LockTimeout, h.Waiting.Advised.Of(h.Waiting.Reason))
			return
		}
	}
}
