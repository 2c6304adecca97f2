package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/executor"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// stackRun is the run of one stack. Its operations are resources.
type stackRun struct{ *Engine }

func (e stackRun) open(ctx context.Context, h runlog.Header) (step.Step, error) {
	return e.openWithPlan(ctx, h, e.makePlan)
}

func (e stackRun) next(ctx context.Context, h runlog.Header, in PlannerInput) (step.Step, error) {
	return e.decide(ctx, h, in, e.choose)
}

// makePlan takes the stack's lock, plans the stack and stores the plan.
func (e stackRun) makePlan(ctx context.Context, h runlog.Header, req request.Request) (step.Step, error) {
	if ended, err := e.endUnchanged(ctx, h, req, invocationOf(ctx).readsOfPlan()); ended.Result != "" || err != nil {
		e.notifier().Notify(ctx, ended)
		return step.Step{RunID: h.RunID, Kind: step.Ended}, err
	}
	held, err := e.awaitOwnApproval(ctx, h, req)
	var inherited diag.Diagnostics
	if held == nil && err == nil {
		held, inherited, err = e.lockAfterPredecessor(ctx, h, req)
	}
	if held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}
	if occupant := req.Stacks[0].Displaces; occupant != "" {
		var refused diag.Diagnostics
		if h, err = e.mover().MakeRoom(ctx, h, h.Stack, occupant); errors.As(err, &refused) {
			return e.refuse(ctx, h, refused)
		} else if err != nil {
			return step.Step{}, err
		}
	}
	ctx = e.prefetchPlan(ctx, h, req)
	// A late invocation may have taken the lock for a run that has ended. The process that ended the run did not see that lock.
	switch now, err := e.runs().CheckFence(ctx, h); {
	case now.Result != "":
		return e.finishClosed(ctx, now)
	case err != nil:
		return step.Step{}, err
	}
	var setHead errgroup.Group
	setHead.Go(func() error { return e.Log.SetHead(ctx, h.Stack, h.RunID) })
	file, diags, wait, err := e.planAndImport(ctx, h, req)
	if err == nil && !diags.HasErrors() {
		err = e.checkWritesNothing(ctx, h, req, file)
	}
	if err == nil && !diags.HasErrors() {
		var refused diag.Diagnostics
		refused, err = e.enterGroup(ctx, req)
		diags = append(diags, refused...)
	}
	if err == nil && !diags.HasErrors() {
		file.Warnings = append(inherited, diags...)
		err = runstore.PutOnce(ctx, e.Objects, runstore.PlanKey(h.RunID), &file)
	}
	if headErr := setHead.Wait(); headErr != nil {
		return step.Step{}, fmt.Errorf("recording the run on stack %s: %w", h.Stack.Name, headErr)
	}
	if unapproved, ok := errors.AsType[*planner.Unapproved](err); ok {
		return e.requestOwnApproval(ctx, h, req, unapproved.Views)
	}
	switch {
	case err != nil:
		return step.Step{}, err
	case wait > 0:
		return step.Step{RunID: h.RunID, Kind: step.Wait, Decision: h.Decision + 1, Seconds: wait}, nil
	case diags.HasErrors():
		return e.refuse(ctx, h, diags)
	}
	return e.markOpen(ctx, h, file)
}

// plannerOf returns the planner of a stack's own run. It reuses the plan that the deployment has made in the same invocation, if any.
func (e stackRun) plannerOf(ctx context.Context) planner.Planner {
	return e.planner().Reusing(invocationOf(ctx).planned)
}

func (e stackRun) choose(ctx context.Context, t *scheduler.Turn) (step.Step, error) {
	s := &scheduler.StackTurn{Turn: t, Journal: e.journal(), Writer: e.stateWriter(), Nested: scheduler.Nested{
		Execute: func(ctx context.Context, h runlog.Header, wave int, in runstore.OperationInput) (runlog.Op, error) {
			return e.executor().Execute(ctx, executor.Invocation{RunID: h.RunID, Wave: wave, Epoch: h.Epoch, RunStatus: runlog.StatusOpen}, in)
		},
		CheckChild: func(ctx context.Context, t *scheduler.Turn, opID string, child runlog.Header) (bool, error) {
			return deploymentRun(e).deploymentTurn(t).CheckChild(ctx, opID, child)
		},
	}}
	s.Finishing = func() { e.readsOfClose(t.Header).startEarly(ctx) }
	if e.Limit > 0 && t.Request.Width > 0 {
		s.Queue = stackCapacity{e.Engine, t}
	}
	next, err := s.Decide(t.Request.Stacks[0].Acting(ctx, t.Header.RunID))
	if err == nil && t.Number == 1 && t.File.Imports() {
		err = e.release(ctx, lock.Owners, t.Header)
	}
	return next, err
}

func (e stackRun) conclude(ctx context.Context, h *runlog.Header) (runlog.Result, error) {
	progress, err := scheduler.ProgressOf(ctx, e.Objects, *h)
	if err != nil {
		return "", err
	}
	return e.closer().Stack(ctx, h, progress)
}

// abandon has nothing to do, because the run of a stack prepares no other runs.
func (e stackRun) abandon(context.Context, runlog.Header) error { return nil }

// actingFor returns the context for the AWS calls of a stack's run, with the role from its request.
func (e stackRun) actingFor(ctx context.Context, h runlog.Header) (context.Context, error) {
	req, err := e.Request(ctx, h.RunID)
	if err != nil || len(req.Stacks) != 1 {
		return ctx, err
	}
	return req.Stacks[0].Acting(ctx, h.RunID), nil
}

// unlock releases the lock of a closed stack run if the run still holds it, and wakes the execution that waits for the run.
func (e stackRun) unlock(ctx context.Context, h runlog.Header) error {
	if h.Kind != runlog.KindStack || h.Command == runlog.CommandPlan {
		return nil
	}
	defer e.notifier().Notify(ctx, h)
	return e.reportUnreleased(ctx, h, e.releaseAll(ctx, h))
}

// releaseAll releases the locks of a stack's run, and its place in the queue for them.
func (e stackRun) releaseAll(ctx context.Context, h runlog.Header) error {
	if err := e.locker().Leave(ctx, lock.RunOf(h)); err != nil {
		return err
	}
	if err := e.mover().Finish(ctx, h); err != nil {
		return err
	}
	if err := e.unlockImports(ctx, h); err != nil {
		return err
	}
	return e.release(ctx, h.State(), h)
}

// release releases a lock if the run holds it.
func (e stackRun) release(ctx context.Context, at addrs.StateAddress, h runlog.Header) error {
	return e.states().Of(at).ReleaseIfHeld(ctx, h.Owner)
}
