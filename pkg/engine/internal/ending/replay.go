package ending

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file ends a run that replays the rollback journal. No later rollback sees a segment that has left the journal. So whatever belongs
// to a segment and is not an operation is reverted before the segment leaves, however the run has ended.

// finishReplay removes the reverted operations from the rollback journal. If they were those of the stack's first deploy and the stack is
// now empty, it deletes the state too.
func (c *closing) finishReplay(ctx context.Context) error {
	// A run that is stopped after its last operation has reverted everything too.
	revertedAll := c.result == runlog.ResultSucceeded || c.allSucceeded(c.file.Plan)
	reversible := len(c.file.Plan.Irreversible) == 0
	if !reversible && c.result == runlog.ResultSucceeded {
		c.result = runlog.ResultPartial
	}
	if revertedAll && reversible {
		if err := c.completeReplay(ctx); err != nil {
			return err
		}
	}

	left, err := c.popReverted(ctx)
	if err != nil || left > 0 || !c.file.Replay.Initial || c.ws.HasResources() {
		return err
	}

	switch {
	case nested.RevertsSeveral(c.req): // The parent lists the stack until its own delete, which destroys what is left.
		return nil
	case c.req.Stacks[0].Passed != nil:
		err = c.finishRevertedCreate(ctx)
	case c.leavesNothing():
		err = c.deleteStackFiles(ctx)
	default:
		return nil
	}
	if err != nil {
		return err
	}
	c.indexExports(ctx, nil)
	return nil
}

// shortenJournal is finishReplay for a run that has lost its lock. It brings only the journal and its reuses up to date.
func (c *closing) shortenJournal(ctx context.Context) error {
	_, err := c.popReverted(ctx)
	return err
}

// completeReplay restores what a rollback's plan has no operation for.
func (c *closing) completeReplay(ctx context.Context) error {
	if err := c.completeRollback(ctx, c.file.Reverted, c.file.RevertedRuns(c.header.RunID)...); err != nil {
		return err
	}
	if err := c.restorePublished(ctx); err != nil {
		return err
	}
	if err := c.restoreTemplate(ctx); err != nil {
		return err
	}
	return c.restoreIgnoredTags(ctx)
}

// popReverted removes the segments whose operations are reverted from the journal, and returns how many are left.
func (c *closing) popReverted(ctx context.Context) (int, error) {
	if c.ws.Sidecar.Extensions.Reuses != "" {
		if err := c.revertLeavingReuses(ctx); err != nil {
			return 0, err
		}
	}

	left, err := c.Journal.Pop(ctx, c.Files, c.ws, c.file.Replay, c.ops)
	if h := c.header; h.Provenance != nil {
		h.Footprint.LeavesJournal = left > 0
		h.Footprint.Operated = h.Footprint.Operated || left < len(c.file.Replay.Segments) // An earlier run may have made all reverts.
	}
	return left, err
}

// revertLeavingReuses reverts the reuses of the segments that are about to leave the journal of an incomplete rollback.
func (c *closing) revertLeavingReuses(ctx context.Context) error {
	leaving, err := workingstate.LeavingRuns(ctx, c.Files.Files, c.file.Replay, c.ops)
	if err != nil {
		return err
	}
	if err := c.completeRollback(ctx, c.ws.ReusesOf(leaving, c.file.Reverted)); err != nil {
		return err
	}

	// The sidecar is written before the state. It forgets the reuses in a second save, so that a repeat after a crash still finds them.
	if !c.ws.DropReusesOf(leaving...) {
		return nil
	}
	return c.saveInterim(ctx)
}
