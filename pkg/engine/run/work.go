package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// work is the part of each step that depends on the kind of the run. It has three implementations: stackRun deploys, destroys or rolls
// back one stack, deploymentRun publishes assets and starts the runs of stacks, and taskRun executes a state command.
//
// The engine has read the run's header and checked its execution before it calls a method. Every method is idempotent.
type work interface {
	// open starts a run that has no result and is not fenced. It is called again after a wait.
	open(ctx context.Context, h runlog.Header) (step.Step, error)
	// next returns the next step of an open run, for a decision that is not stored yet.
	next(ctx context.Context, h runlog.Header, in PlannerInput) (step.Step, error)
	// conclude writes the run's last files and returns its result. It adds counts and problems to the header.
	conclude(ctx context.Context, h *runlog.Header) (runlog.Result, error)
	// recoverRun recovers an interrupted run, after its header was fenced.
	recoverRun(ctx context.Context, h runlog.Header) (Settled, error)
	// abandon closes the runs that this run has created and not started.
	abandon(ctx context.Context, h runlog.Header) error
	// unlock releases the locks that a closed run still holds.
	unlock(ctx context.Context, h runlog.Header) error
}

func (e *Engine) work(h runlog.Header) work {
	switch {
	case e.isTask(h.Command):
		return taskRun{e}
	case h.Kind == runlog.KindDeployment:
		return deploymentRun{e}
	}
	return stackRun{e}
}
