package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/executor"
	"github.com/slipway-cdk/slipway/pkg/run/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/run/internal/statecmd"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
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
	if ended, err := e.endUnchanged(ctx, h, req); ended || err != nil {
		return step.Step{RunID: h.RunID, Kind: step.Ended}, err
	}
	if h.Inline && e.Alias != nil {
		if err := e.Alias(ctx, runstore.ExecutionName(h, "", 0), h.RunID); err != nil {
			return step.Step{}, err
		}
	}
	held, err := e.awaitOwnApproval(ctx, h, req)
	if held == nil && err == nil {
		held, err = e.awaitLock(ctx, h, req)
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
	ctx = e.prefetchPlan(ctx, h)
	// A late invocation may have taken the lock for a run that has ended. The process that ended the run did not see that lock.
	now, err := e.runs().UncachedHeader(ctx, h.RunID)
	switch {
	case err != nil:
		return step.Step{}, err
	case now.Result != "":
		return e.finishClosed(ctx, now)
	case now.Status == runlog.StatusSettling:
		return step.Step{}, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
	}
	var setHead errgroup.Group
	setHead.Go(func() error { return e.Log.SetHead(ctx, h.Stack, h.RunID) })
	file, diags, wait, err := e.planAndImport(ctx, h, req)
	if err == nil && !diags.HasErrors() {
		var refused diag.Diagnostics
		refused, err = e.enterGroup(ctx, req)
		diags = append(diags, refused...)
	}
	if err == nil && !diags.HasErrors() {
		file.Warnings = diags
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
	if inv := invocationOf(ctx); inv != nil {
		return e.planner().Reusing(inv.planned)
	}
	return e.planner()
}

// endUnchanged ends a deploy that has nothing to do and nothing to write, without taking the lock. It does so only if no other run holds
// the lock or waits for it. It ignores problems, because the normal path finds and reports them under the lock.
func (e stackRun) endUnchanged(ctx context.Context, h runlog.Header, req request.Request) (ended bool, err error) {
	if !req.Stacks[0].Unchanged || h.Waiting.Kind() == runlog.ForApproval {
		return false, nil
	}
	h.StartedAt = e.Clock.Now().UTC()
	files := e.states().Of(h.State())
	ctx = files.AheadOfPlan(files.AheadOfIdle(ctx))
	waitForRole := e.prefetchRole(ctx, h.RunID, req.Stacks[0])
	free := e.locker().Free(ctx, lock.RunOf(h))
	waitForRole()
	if !free {
		return false, nil
	}
	etag, readErr := files.ETag(ctx)
	file, diags, planErr := e.plannerOf(ctx).Run(ctx, h, req)
	if errors.Join(readErr, planErr) != nil || diags.HasErrors() || !file.Idle() {
		return false, nil
	}
	file.Warnings = diags
	if h, ended = e.closer().Idle(files.AheadOfPlan(ctx), h, req, file, etag); !ended {
		return false, nil
	}
	e.reportPlan(ctx, h, file)
	_, err = e.closeHeader(ctx, h, runlog.ResultSucceeded)
	e.notifier().Notify(ctx, h)
	return true, err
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
		err = e.release(ctx, statecmd.OwnersLock, t.Header)
	}
	return next, err
}

func (e stackRun) conclude(ctx context.Context, h *runlog.Header) (runlog.Result, error) {
	return e.closer().Stack(ctx, h)
}

// abandon has nothing to do, because the run of a stack prepares no other runs.
func (e stackRun) abandon(context.Context, runlog.Header) error { return nil }

// recoverRun recovers the open operations of a stack's run, merges their results into the state, and closes the run.
func (e stackRun) recoverRun(ctx context.Context, h runlog.Header) (Settled, error) {
	e.leaveQueue(ctx, h)
	lock, err := e.states().Of(h.State()).Attach(ctx, h.Owner)
	lockLost := errors.Is(err, state.ErrLockLost)
	switch {
	case lockLost:
		// The run never had the lock, or the lock was removed by force. Its results still have to be merged, and the conditional save
		// makes that safe.
	case err != nil:
		return Settled{}, err
	default:
		if err := lock.Renew(ctx); err != nil && !errors.Is(err, state.ErrLockLost) {
			return Settled{}, err
		}
	}
	var file planner.File
	err = runstore.Get(ctx, e.Objects, runstore.PlanKey(h.RunID), &file)
	if runstore.IsAbsent(err) {
		return e.closeInterrupted(ctx, h) // the run died before it had a plan, so it changed nothing
	}
	if err != nil {
		return Settled{}, err
	}
	if ctx, err = e.actingFor(ctx, h); err != nil {
		return Settled{}, err
	}
	ops, err := e.runs().Operations(ctx, h.RunID)
	if err != nil {
		return Settled{}, err
	}
	if err := file.AddUndone(ops); err != nil {
		return Settled{}, err
	}
	wait, err := e.executor().Recover(ctx, h, ops)
	if err != nil {
		return Settled{}, err
	}
	if wait > 0 {
		return Settled{RunID: h.RunID, Seconds: int((wait + time.Second - 1) / time.Second)}, nil
	}
	if closed, s, err := e.closeDead(ctx, h); closed || err != nil {
		return s, err
	}
	return e.mergeDead(ctx, h, file, ops, lockLost)
}

// closeDead closes a dead run whose work was done, with the result that the run itself would have stored. It does not do so without the
// stack's lock, because another run may then be working on the stack.
func (e stackRun) closeDead(ctx context.Context, h runlog.Header) (closed bool, s Settled, err error) {
	done, err := scheduler.WorkDone(ctx, e.Objects, h)
	if err != nil || !done {
		return false, Settled{}, err
	}
	result, err := e.closer().Stack(ctx, &h)
	if errors.Is(err, state.ErrLockLost) {
		return false, Settled{}, nil
	}
	if err != nil {
		return false, Settled{}, err
	}
	s, err = e.closeRecovered(ctx, h, result)
	return true, s, err
}

// mergeDead merges the results of a dead run into the state, and closes the run.
func (e stackRun) mergeDead(ctx context.Context, h runlog.Header, file planner.File, ops map[string]runlog.Op, lockLost bool) (Settled, error) {
	l, err := workingstate.Load(ctx, e.states().Of(h.State()))
	if err != nil {
		return Settled{}, err
	}
	if lockLost && !h.AccountPrefix {
		// Without the lock the state may have been moved, and what was loaded may be the state of another account.
		at, err := e.states().Locate(ctx, h.Stack, h.Stack.Account)
		if err != nil {
			return Settled{}, err
		}
		if h.AccountPrefix = at.AccountPrefix; h.AccountPrefix {
			return e.mergeDead(ctx, h, file, ops, lockLost)
		}
	}
	file.Identity.Begin(l)
	file.BeginAssets(l)
	// Another process may have recovered the run in the meantime, and later runs may have changed the stack. If the state was loaded
	// before those changes, the conditional save fails. If it was loaded after them, this check prevents the save.
	if now, err := e.runs().UncachedHeader(ctx, h.RunID); err != nil || now.Result != "" {
		if err != nil {
			return Settled{}, err
		}
		return e.closeRecovered(ctx, now, now.Result)
	}
	if err := e.stateWriter().ApplyResults(ctx, &h, file, ops, l); err != nil {
		return Settled{}, err
	}
	if err := e.stateWriter().Save(ctx, l, h, file.Interim(l)); err != nil {
		return Settled{}, err
	}
	h.StateETag = l.StateETag
	h.SidecarETag = l.SidecarETag
	if file.Replay != nil {
		if _, err := e.journal().Pop(ctx, h.State(), file.Replay, ops); err != nil {
			return Settled{}, err
		}
	}
	// A stack without state has nothing to roll back. It was destroyed after the run had lost its lock, or nothing was created.
	if h.Command == runlog.CommandDeploy && l.Persisted != nil {
		if err := (planner.NestedJournals{Objects: e.Objects, Runs: e.runs(), Journal: e.journal()}).Write(ctx, ops); err != nil {
			return Settled{}, err
		}
		if err := e.journal().AppendInterrupted(ctx, h, file.Plan, file.Initial, ops); err != nil {
			return Settled{}, err
		}
	}
	e.closer().Verdict(&h, file, ops)
	return e.closeInterrupted(ctx, h)
}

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
func (e stackRun) release(ctx context.Context, at runlog.StateAddress, h runlog.Header) error {
	lock, err := e.states().Of(at).Attach(ctx, h.Owner)
	if errors.Is(err, state.ErrLockLost) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := lock.Release(ctx); err != nil && !errors.Is(err, state.ErrLockLost) {
		return err
	}
	return nil
}
