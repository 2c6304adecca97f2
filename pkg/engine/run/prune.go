package run

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// recoverPruned recovers the dead runs of the stacks that a deployment prunes, before it plans. Their states lack what those runs have
// created and deleted, so a prune could not follow a plan that was made from them. It returns a step if the deployment has to wait.
//
// A command line of --local or --direct has done this before it has submitted the run, but a rollout or an upload has not. A caller's plan
// run may be a mere diff, so it neither ends the waits of a recovery nor waits for it.
func (e deploymentRun) recoverPruned(ctx context.Context, h runlog.Header, req request.Request) (*step.Step, error) {
	pruned := slices.DeleteFunc(slices.Clone(req.Stacks), func(s request.Stack) bool { return !s.Part.Pruned })
	if len(pruned) == 0 || req.ReadOnly {
		return nil, nil
	}

	ofRollout := req.Audit != nil && req.Audit.Rollout != ""
	displaces := h.Command != runlog.CommandPlan || ofRollout
	seconds, _ := parallel.Map(pruned, func(s request.Stack) (int, error) {
		wait, err := e.recoverHolderOf(ctx, h.RunID, s, displaces)
		if err != nil { // The stack's own run tries again, and reports the error.
			e.logger().WarnContext(ctx, "an interrupted run of a pruned stack could not be recovered", "stack", s.Name, "error", err)
		}
		return wait, nil
	})

	i := slices.IndexFunc(seconds, func(wait int) bool { return wait > 0 })
	if i < 0 || !displaces {
		return nil, nil
	}
	why := runlog.Waiting{For: runlog.ForLock, Reason: "an interrupted run of stack " + pruned[i].Name + " is being recovered"}
	return e.waitAtGate(ctx, h, req, why, time.Duration(seconds[i])*time.Second)
}

// recoverHolderOf recovers the holder of a stack's lock if that is a dead run. wait is the number of seconds before that can continue.
func (e deploymentRun) recoverHolderOf(ctx context.Context, runID string, s request.Stack, stop bool) (wait int, err error) {
	held, err := e.states().Of(s.State()).ReadLock(ctx)
	if state.IsNotFound(err) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}

	// Without credentials, a recovery would lose track of what the run has created. The plan reports them.
	if e.Roles != nil {
		if problem, err := e.Roles.Check(s.Acting(ctx, runID), s.Account); problem != nil || err != nil {
			return 0, err
		}
	}

	_, wait, err = e.recoverHolder(ctx, held, stop)
	return wait, err
}
