package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
)

// Supersede ends a deploy that waits for its first review, because the run successor takes its place. It returns false if the deploy has
// been reviewed or its request has expired, and true if the deploy is superseded, by whichever run. It is idempotent.
//
// It is for rollouts, which order their own deploys. The engine supersedes a caller's deploys by itself.
func (e *Engine) Supersede(ctx context.Context, runID, successor string) (bool, error) {
	asked, err := approval.Supersede(ctx, e.Objects, e.Clock, runID, successor)
	if err != nil || asked.Successor == "" {
		return false, err
	}

	e.wakeAtGate(ctx, runID)
	return true, nil
}
