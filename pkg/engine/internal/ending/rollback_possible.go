package ending

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// judgeRollback notes in the header why `slipway rollback` would be refused after a failed deploy, so that no advice names that command.
// The outermost stack judges for its nested stacks, once all their journals are written.
func (c *closing) judgeRollback(ctx context.Context) error {
	h := c.header
	if c.result != runlog.ResultFailed || h.Rollback == runlog.RollbackComplete || h.IsNested() {
		return nil
	}

	found, err := planner.ForeseeObstacles(ctx, c.Journal, h.State(), c.ws, c.file.Facts.Types)
	if _, transient := runstore.AsDiagnostics(err); transient != nil {
		return transient // A damaged file must not keep the run open. The next command names it.
	}

	h.DeletedData = len(found.Gone) > 0
	h.UnstableTarget = len(found.Unstable) > 0
	return nil
}
