package ending

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// keepConsent records the consented deletes that a run leaves undone. finishSuccess does that for a deploy that has not failed.
func (c *closing) keepConsent(ctx context.Context) error {
	deploys := c.header.Command == runlog.CommandDeploy
	succeeds := deploys && c.result != runlog.ResultFailed
	if succeeds || (deploys && c.rollsBack()) || c.overtaken || !c.ws.HasResources() {
		return nil
	}

	deletes := c.file.ConsentedDeletes
	switch {
	case c.header.Command == runlog.CommandRollback:
		deletes = nil // The consent was for the change that is reverted.
	case deploys && !c.hasBegunCleanup():
		// The run has not begun to remove anything, so only the old resources of its replacements are postponed.
		earlier := c.ws.ConsentedDeletes()
		deletes = slices.DeleteFunc(slices.Clone(deletes), func(d state.ConsentedDelete) bool { return d.Removed && !slices.Contains(earlier, d) })
	}

	if !c.ws.SetConsentedDeletes(deletes) {
		return nil
	}
	return c.saveInterim(ctx)
}

// hasBegunCleanup reports whether the run has begun an operation of its cleanup, or only finishes the cleanup of another run.
func (c *closing) hasBegunCleanup() bool {
	return c.file.FinishesCleanup || slices.ContainsFunc(c.file.Plan.Operations, func(planned plan.Operation) bool {
		op, recorded := c.ops[planned.ID]
		prevented := op.Status == runlog.OpSkipped && !leftByProvider(op) && !runstore.Postponed(op)
		return planned.Phase == plan.PhaseCleanup && recorded && !prevented
	})
}
