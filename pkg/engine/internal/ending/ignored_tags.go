package ending

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
)

// restoreIgnoredTags gives a nested stack the list of ignored tags that it had before the deploys that a rollback has reverted. An outermost
// stack needs no such step, because it saves its list only when nothing can be rolled back any more.
func (c *closing) restoreIgnoredTags(ctx context.Context) error {
	if c.req.Stacks[0].Passed == nil || c.ws.Persisted == nil || c.ws.Generation == nil {
		return nil
	}

	for _, runID := range c.file.RevertedRuns(c.header.RunID) { // The oldest comes first.
		if runID == "" {
			continue
		}
		var reverted planner.File
		if err := runstore.Get(ctx, c.Objects, runstore.PlanKey(runID), &reverted); err != nil && !runstore.IsAbsent(err) {
			return err
		}
		if reverted.IgnoredTags != nil {
			c.ws.SetIgnoredTags(reverted.IgnoredTags.From)
			return c.saveGeneration(ctx, *c.ws.Generation)
		}
	}
	return nil
}
