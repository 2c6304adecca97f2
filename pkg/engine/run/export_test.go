package run

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ThrottlePause is the pause after the nth throttled attempt at a creation, nothing else being known.
func ThrottlePause(runID, opID string, n int) time.Duration {
	op := runlog.Op{
		Status: runlog.OpFailed, Attempt: n, Token: runstore.IdempotencyToken(runID, opID, plan.ActionCreate, n), Error: &runlog.OpError{Kind: provider.KindThrottled},
	}
	return retry.At(op, func(pause time.Duration) time.Duration { return pause }).Sub(op.FinishedAt)
}

// HandleSlowPlanner is HandlePlanner in an invocation whose first step uses up the time for beginning further steps.
func (e *Engine) HandleSlowPlanner(ctx context.Context, payload []byte) ([]byte, error) {
	return e.handlePlanner(ctx, payload, -1)
}
