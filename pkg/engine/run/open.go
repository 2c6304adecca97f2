package run

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// open starts a run. For a stack it takes the lock, recovers a dead run that holds it, loads the state, plans, and stores the immutable
// plan. For a deployment it plans every stack and prepares their runs. It is idempotent, and continues from what an earlier attempt has
// stored. If it has to wait, for example for another run or for a template's macros, it returns WAIT and is called again.
func (e *Engine) open(ctx context.Context, h runlog.Header) (step.Step, error) {
	switch {
	case h.Result != "":
		return e.finishClosed(ctx, h)
	case h.Status == runlog.StatusSettling:
		return step.Step{}, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
	}
	return e.work(h).open(ctx, h)
}

// openWithPlan opens a run that follows a stored plan. It calls makePlan unless an earlier call has stored the plan.
func (e *Engine) openWithPlan(
	ctx context.Context, h runlog.Header, makePlan func(context.Context, runlog.Header, request.Request) (step.Step, error),
) (step.Step, error) {
	ctx = e.readsOfOpen(h).begin(ctx, h.Status == runlog.StatusNew && h.Waiting == nil)
	ctx = ahead.Read(ctx, e.Objects, runstore.RequestKey(h.RunID))
	var file planner.File
	err := runstore.Get(ctx, e.Objects, runstore.PlanKey(h.RunID), &file)
	if err != nil && !runstore.IsAbsent(err) {
		return step.Step{}, err
	}
	planned := err == nil
	if h.Status == runlog.StatusOpen {
		e.reportPlan(ctx, h, file)
		return nextStep(h), nil
	}
	if h.Waiting == nil {
		e.events().Write(ctx, runstore.RunEvent(h, 0, runlog.RunStarted))
	}
	if planned {
		// An earlier attempt made the plan, under the lock that this run still holds.
		if err := e.copyReviews(ctx, &h); err != nil {
			return step.Step{}, err
		}
		return e.markOpen(ctx, h, file)
	}
	stop, err := e.Cancellation(ctx, h)
	if err != nil {
		return step.Step{}, err
	}
	if stop != nil {
		return e.refuse(ctx, h, stop.Refusal(h.Stack.Name))
	}
	var req request.Request
	if err := runstore.Get(ctx, e.Objects, runstore.RequestKey(h.RunID), &req); err != nil {
		return step.Step{}, err
	}
	next, err := makePlan(ctx, h, req)
	if running := resolver.MacroStillRunning(err); running != nil {
		return e.awaitMacros(ctx, h, running), nil
	}
	if format.IsRefused(err) {
		return e.refuse(ctx, h, diag.From(err))
	}
	return next, err
}

func nextStep(h runlog.Header) step.Step {
	return step.Step{RunID: h.RunID, Kind: step.Next, Decision: h.Decision + 1, Epoch: h.Epoch}
}

// awaitMacros returns the step of a run that can't plan its stacks until their macros have run.
func (e *Engine) awaitMacros(ctx context.Context, h runlog.Header, running *resolver.MacroRunning) step.Step {
	for _, s := range running.Stacks {
		ev := runstore.RunEvent(h, 0, runlog.RunningMacros)
		ev.ID = runlog.EventID(0, "macros."+runstore.Digest(runstore.StackID(s))[:8], runlog.RunningMacros, 0)
		ev.Stack = s.Name
		ev.Account = s.Account
		ev.Region = s.Region
		ev.Message = "CloudFormation runs the macros of its template"
		e.events().Write(ctx, ev)
	}
	return step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: max(int(running.Wait.Seconds()), 1)}
}
