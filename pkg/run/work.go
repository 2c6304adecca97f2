package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/run/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// work is what differs between the run of a deployment and that of a stack.
type work interface {
	// open plans the run, and prepares all that it needs.
	open(ctx context.Context, h runlog.Header, req request.Request) (step.Step, error)
	// next decides what comes now.
	next(ctx context.Context, t *scheduler.Turn) (step.Step, error)
	// conclude finishes what the run leaves, and says how it has ended; the header gets counts and problems.
	conclude(ctx context.Context, h *runlog.Header) (runlog.Result, error)
	// settle ends a run whose execution has died, after its header was fenced.
	settle(ctx context.Context, h runlog.Header) (Settled, error)
	// abandon closes what was prepared and has not begun.
	abandon(ctx context.Context, h runlog.Header) error
}

func (e *Engine) work(h runlog.Header) work {
	if h.Kind == runlog.KindDeployment {
		return deploymentRun{e}
	}
	return stackRun{e}
}
