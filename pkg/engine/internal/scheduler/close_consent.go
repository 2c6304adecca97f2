package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// keepConsent records the consented deletes that a run leaves undone. finishDeploy does that for a deploy that has not failed.
func (c Closer) keepConsent(ctx context.Context, h *runlog.Header, file planner.File, ws *workingstate.State, result runlog.Result) error {
	deploys := h.Command == runlog.CommandDeploy
	phase := h.Phase
	deletes := file.ConsentedDeletes
	switch {
	case !ws.HasResources(), deploys && (result != runlog.ResultFailed || phase == plan.PhaseRollback):
		return nil
	case h.Command == runlog.CommandRollback:
		deletes = nil // The consent was for the change that is reverted.
	case deploys && phase != plan.PhaseCleanup:
		// The run has not begun to remove anything, so only the old resources of its replacements are postponed.
		earlier := ws.ConsentedDeletes()
		deletes = slices.DeleteFunc(slices.Clone(deletes), func(d state.ConsentedDelete) bool { return d.Removed && !slices.Contains(earlier, d) })
	}
	if !ws.SetConsentedDeletes(deletes) {
		return nil
	}

	err := c.Save(ctx, ws, *h, file.Interim(ws))
	h.SidecarETag = ws.SidecarETag
	return err
}
