package scheduler

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// restoreIgnoredTags gives a nested stack the list of ignored tags that it had before the deploys that a rollback has reverted. An outermost
// stack needs no such step, because it saves its list only when nothing can be rolled back any more.
func (c Closer) restoreIgnoredTags(ctx context.Context, h *runlog.Header, req request.Request, file planner.File, ws *workingstate.State) error {
	if req.Stacks[0].Passed == nil || ws.Persisted == nil || ws.Generation == nil {
		return nil
	}

	for _, runID := range file.RevertedRuns(h.RunID) { // The oldest comes first.
		if runID == "" {
			continue
		}
		var reverted planner.File
		if err := runstore.Get(ctx, c.Objects, runstore.PlanKey(runID), &reverted); err != nil && !runstore.IsAbsent(err) {
			return err
		}
		if reverted.IgnoredTags != nil {
			ws.SetIgnoredTags(reverted.IgnoredTags.From)
			return c.saveGeneration(ctx, h, ws, *ws.Generation)
		}
	}
	return nil
}
