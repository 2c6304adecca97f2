package scheduler

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// restoreTemplate makes the sidecar name the template that a complete rollback has returned to. Until then it names the template of the
// failed deploy, so that a rollout notices a hotfix that is only half deployed.
func (c Closer) restoreTemplate(ctx context.Context, h *runlog.Header, file planner.File, ws *workingstate.State) error {
	if ws.Persisted == nil || ws.Generation == nil || ws.Unmatched || h.NotAllRestored() {
		return nil
	}
	digest, err := c.formerTemplate(ctx, file)
	if err != nil {
		return err
	}

	gen := *ws.Generation
	// The plan of an earlier release lacks the digest. The sidecar may still have it, unless this run has written there.
	mayBeRight := digest == "" && gen.RunID != h.RunID
	if gen.TemplateDigest == digest || mayBeRight {
		return nil
	}

	gen.TemplateDigest = digest
	ws.CleanupChanged = true
	return c.saveGeneration(ctx, h, ws, gen)
}

// formerTemplate returns the digest of the template before the oldest deploy that a run reverts, or "" if it is unknown.
func (c Closer) formerTemplate(ctx context.Context, file planner.File) (string, error) {
	if file.Replay == nil {
		return file.FormerTemplate, nil
	}

	oldest := file.Of
	if len(file.Replay.Segments) > 0 {
		oldest = file.Replay.Segments[0].RunID
	}
	if oldest == "" {
		return "", nil
	}

	var reverted planner.File
	if err := runstore.Get(ctx, c.Objects, runstore.PlanKey(oldest), &reverted); err != nil && !runstore.IsAbsent(err) {
		return "", err
	}
	return reverted.FormerTemplate, nil
}
