package ending

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
)

// restoreTemplate makes the sidecar name the template that a complete rollback has returned to. Until then it names the template of the
// failed deploy, so that a rollout notices a hotfix that is only half deployed.
func (c *closing) restoreTemplate(ctx context.Context) error {
	if c.ws.Persisted == nil || c.ws.Generation == nil || c.ws.Unmatched || c.header.NotAllRestored() {
		return nil
	}
	digest, err := c.formerTemplate(ctx)
	if err != nil {
		return err
	}

	gen := *c.ws.Generation
	// The plan of an earlier release lacks the digest. The sidecar may still have it, unless this run has written there.
	mayBeRight := digest == "" && gen.RunID != c.header.RunID
	if gen.TemplateDigest == digest || mayBeRight {
		return nil
	}

	gen.TemplateDigest = digest
	c.ws.CleanupChanged = true
	return c.saveGeneration(ctx, gen)
}

// formerTemplate returns the digest of the template before the oldest deploy that a run reverts, or "" if it is unknown.
func (c *closing) formerTemplate(ctx context.Context) (string, error) {
	if c.file.Replay == nil {
		return c.file.FormerTemplate, nil
	}

	oldest := c.file.Of
	if len(c.file.Replay.Segments) > 0 {
		oldest = c.file.Replay.Segments[0].RunID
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
