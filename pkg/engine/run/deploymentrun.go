package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stacklimit"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deploymentRun is the run of a deployment. Its operations are assets and stacks, and each stack has a run of its own.
type deploymentRun struct{ *Engine }

func (e deploymentRun) open(ctx context.Context, h runlog.Header) (step.Step, error) {
	if h.Audit.HasFlow() {
		return e.openFlow(ctx, h)
	}
	return e.openWithPlan(ctx, h, e.makePlan)
}

func (e deploymentRun) next(ctx context.Context, h runlog.Header, in PlannerInput) (step.Step, error) {
	return e.decide(ctx, h, in, e.choose)
}

// makePlan opens a deployment. It checks every stack before anything is changed, and waits for what the deployment has to wait for.
func (e deploymentRun) makePlan(ctx context.Context, h runlog.Header, req request.Request) (step.Step, error) {
	stored := req
	moved, held, err := e.applyMoves(ctx, &h, &req)
	if held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}
	if held, err := e.awaitEarlier(ctx, h, req, false); held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}
	if h.Command == runlog.CommandPlan {
		return e.openPlan(ctx, h, req)
	}
	if held, err := e.resumeAtGate(ctx, &h, req); held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}
	if moved == nil && h.Waiting != nil {
		if held, err := e.refuseIfFrozen(ctx, h, req); held != nil || err != nil {
			return *cmp.Or(held, &step.Step{}), err
		}
	}
	earlier, held, err := e.awaitTurn(ctx, h, stored)
	if held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}

	if held, err := e.recoverPruned(ctx, h, stored); held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}

	// Plan every stack before any of them is changed. That way a destroy also finds damaged state first.
	planned, due, err := e.plan(ctx, h, req, moved == nil)
	if err != nil {
		return step.Step{}, err
	}
	warnings := planned.Diagnostics
	if warnings.HasErrors() {
		return e.refuseOrAwaitLock(ctx, h, stored, append(warnings, moved.warnings()...))
	}
	if slices.ContainsFunc(warnings, func(d diag.Diagnostic) bool { return d.Code == codes.NothingToRollBack }) {
		return e.endWithoutWork(ctx, h, warnings)
	}
	if moved == nil { // This comes before beginTurn, so that a refused deploy supersedes no other.
		if held, err := e.refuseIfFrozen(ctx, h, planned.Request); held != nil || err != nil {
			return *cmp.Or(held, &step.Step{}), err
		}
	}
	if held, err := e.beginTurn(ctx, h, stored, earlier); held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}

	h.Diagnostics = warnings // If the run has to wait, its requester finds them in the header.
	var background errgroup.Group
	e.showOwnPlans(ctx, &planned.Request, planned.Plans, warnings, &background)
	held, capacity, err := e.passGate(ctx, &h, &planned.Request, planned.Plans, moved, &background)
	if held == nil && err == nil {
		err = e.recordEntries(ctx, due)
	}
	if held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), errors.Join(err, background.Wait())
	}
	if len(due.Moves) > 0 {
		if err := background.Wait(); err != nil {
			return step.Step{}, err
		}
		return e.beginMoves(ctx, h, stored, planned.Request, planned.Plans, due)
	}
	file, err := e.prepareStacks(ctx, h, planned, capacity)
	if err := errors.Join(err, background.Wait()); err != nil {
		return step.Step{}, err
	}
	if req.PlanRun == "" { // otherwise the plan run has reported them
		file.Warnings = warnings
	} else if !req.ShowPlan { // The drift may be newer than the plan.
		file.Warnings = slices.DeleteFunc(slices.Clone(warnings), func(d diag.Diagnostic) bool { return !codes.IsOfDrift(d.Code) })
	}
	file.Warnings = append(file.Warnings, moved.warnings()...)
	e.readsOfNext(h, 1).startEarly(ctx)
	if err := runstore.PutOnce(ctx, e.Objects, runstore.PlanKey(h.RunID), &file); err != nil {
		return step.Step{}, err
	}
	return e.markOpen(ctx, h, file)
}

// plan returns the plan of a deployment or of a plan run. If beforeMoves is true, it starts from the state that the due moves would leave.
func (e deploymentRun) plan(ctx context.Context, h runlog.Header, req request.Request, beforeMoves bool) (_ *planner.Deployment, due dueMoves, err error) {
	planning := e.planner()
	planning.Reads = new(planner.Reads)
	if h.Command != runlog.CommandPlan {
		invocationOf(ctx).reads = planning.Reads
	}
	if beforeMoves {
		if due, err = e.draftMoves(ctx, h, &req, &planning); err != nil {
			return nil, due, err
		}
	}
	awaitAssets := e.startAssetCheck(ctx, req)
	planned, err := planning.Deployment(ctx, req)
	lacking := awaitAssets()
	if err != nil {
		return nil, due, err
	}
	planned.Diagnostics = append(planned.Diagnostics, lacking...)
	return planned, due, e.reportDrift(ctx, req, planned.Drift)
}

// prepareStacks writes the request and the header of each stack's run, and returns the deployment's operations. capacity is 0 without
// a limit.
func (e deploymentRun) prepareStacks(ctx context.Context, h runlog.Header, planned *planner.Deployment, capacity int) (planner.File, error) {
	planned.Order = scheduler.ShareKeys(planned.Order, h.Command, planned.Occupants())
	order := planned.Request
	order.Stacks = planned.Order
	children := map[string]string{}
	sizeOfRun := map[string]int{}
	for i, s := range order.Stacks {
		id := runstore.ChildRunID(order.SaltedRoot(), s.Name, s.StackRef)
		children[runstore.StackID(s.StackRef)] = id
		sizeOfRun[id] = planned.Plans[i].Size()
	}
	file := planner.File{Version: runstore.Version, Limit: capacity, Plan: scheduler.PlanDeployment(order, h.Command, children, planned.Cleanups)}
	planner.AwaitDestinations(ctx, file.Plan.Operations, planned.Request, planned.Plans, children)
	scheduler.TakeTurns(file.Plan, order, planned.Turns)
	sizes := sizesOf(file.Plan, sizeOfRun)
	if stacklimit.BySize(order.Options) && len(order.Stacks) > 1 {
		file.Sizes = sizes
	}
	widths := widthsOf(file.Plan, sizes, capacity)
	inline := ""
	inv := invocationOf(ctx)
	if endsWithItsOnlyStack(file.Plan) {
		inline = h.Execution
		inv.planned = planned.Plans[0]
	}
	reusable := map[string]*planner.Stack{}
	var preparing errgroup.Group
	preparing.SetLimit(prepareConcurrency)
	for i, s := range order.Stacks {
		p := planned.Plans[i]
		own, unchanged := planned.OwnRequest(i, children[runstore.StackID(s.StackRef)], h.Root)
		if !own.DeferCleanup { // The cleanup gets the same width, and runs beside other stacks.
			own.Width = max(own.Width, widths[own.RunID])
		}
		if unchanged && inline == "" {
			file.Unchanged = append(file.Unchanged, own.RunID)
			if p.StaysValid(s) {
				reusable[own.RunID] = p
			}
		}
		preparing.Go(func() error {
			return e.prepare(ctx, own.Versioned(), p, inline, scheduler.Displacer(order.Stacks, s) != "")
		})
	}
	if err := preparing.Wait(); err != nil {
		return file, err
	}
	inv.unchanged = reusable
	return file, nil
}

// endsWithItsOnlyStack reports whether a deployment has one stack, which waits for all of its other operations. The deployment has nothing
// to do while that stack runs, so the stack can use its execution.
func endsWithItsOnlyStack(p plan.Plan) bool {
	isStack := func(op plan.Operation) bool { return op.Kind == plan.KindStack }
	i := slices.IndexFunc(p.Operations, isStack)
	return i >= 0 && i == len(p.Operations)-1 && len(p.Operations[i].DependsOn) == i
}

// prepareConcurrency is how many runs of stacks are prepared at once.
const prepareConcurrency = 64

// prepare writes the request of a stack's own run and that of its deferred cleanup, and then the run's header. moved says that the
// deployment moves the stack's state. inline is the execution that the run uses, or "" if it gets its own.
func (e deploymentRun) prepare(ctx context.Context, req request.Request, planned *planner.Stack, inline string, moved bool) error {
	if err := runstore.PutOnce(ctx, e.Objects, runstore.RequestKey(req.RunID), &req); err != nil {
		return err
	}

	if req.DeferCleanup {
		id := scheduler.CleanupRun(req.SaltedRoot(), req.Stacks[0].StackRef)
		second := req.ForCleanup(id, planned.NestedWithCleanup(), moved)
		if err := runstore.PutOnce(ctx, e.Objects, runstore.RequestKey(second.RunID), &second); err != nil {
			return err
		}
	}

	_, err := scheduler.CreateRun(ctx, e.runs(), req, inline, e.Clock.Now())
	return err
}

// openPlan executes a plan run. It stores the redacted plans and closes the run, and changes no stack.
func (e deploymentRun) openPlan(ctx context.Context, h runlog.Header, req request.Request) (step.Step, error) {
	if held, err := e.recoverPruned(ctx, h, req); held != nil || err != nil {
		return *cmp.Or(held, &step.Step{}), err
	}

	planned, _, err := e.plan(ctx, h, req, true)
	if err != nil {
		return step.Step{}, err
	}
	req = planned.Request
	plans := planned.Plans
	frozen, err := e.warnOfFreeze(ctx, req)
	if err != nil {
		return step.Step{}, err
	}
	diags := slices.Concat(planned.Diagnostics, frozen)
	if !diags.HasErrors() {
		views := planner.ViewsToStore(req, plans)
		views.Warnings = diags
		err = e.showPlans(ctx, req, views)
	} else if req.Options.Lenient && len(plans) > 0 { // A diff shows the stacks that could be compared.
		err = e.showPlans(ctx, req, runstore.PlanViews{Views: planner.ViewsToStore(req, plans).Views})
	}
	if err != nil {
		return step.Step{}, err
	}
	if diags.HasErrors() {
		return e.refuseOrAwaitLock(ctx, h, req, diags)
	}
	return e.endWithoutWork(ctx, h, diags)
}

// endWithoutWork closes a run that has nothing more to do than its plan.
func (e deploymentRun) endWithoutWork(ctx context.Context, h runlog.Header, warnings diag.Diagnostics) (step.Step, error) {
	h.Diagnostics = warnings
	h, err := e.closeHeader(ctx, h, runlog.ResultSucceeded)
	if err != nil {
		return step.Step{}, err
	}
	return e.finishClosed(ctx, h)
}

func (e deploymentRun) choose(ctx context.Context, t *scheduler.Turn) (step.Step, error) {
	reads := invocationOf(ctx).readsOfPlan()
	turn := e.deploymentTurn(t)
	turn.EndUnchanged = func(ctx context.Context, h runlog.Header) (runlog.Header, error) {
		return e.endUnchangedStack(ctx, h, reads)
	}
	return turn.Decide(ctx)
}

// deploymentTurn extends a turn so that it can track the child runs that its run has started.
func (e deploymentRun) deploymentTurn(t *scheduler.Turn) *scheduler.DeploymentTurn {
	return &scheduler.DeploymentTurn{Turn: t, NeverStarted: e.neverStarted, Linger: e.sleepRealTime, RecoverRun: func(ctx context.Context, runID string) error {
		_, err := e.Settle(ctx, runID)
		return err
	}}
}

func (e deploymentRun) conclude(ctx context.Context, h *runlog.Header) (runlog.Result, error) {
	if err := e.abandon(ctx, *h); err != nil {
		return "", err
	}
	if err := e.copyLateReviews(ctx, h); err != nil {
		return "", err
	}

	progress, err := scheduler.ProgressOf(ctx, e.Objects, *h)
	if err != nil {
		return "", err
	}
	return e.closer().Deployment(ctx, h, progress)
}

// recoverRun recovers the stack runs that were interrupted together with a deployment, and then closes the deployment.
func (e deploymentRun) recoverRun(ctx context.Context, h runlog.Header) (Settled, error) {
	ops, err := e.runs().Operations(ctx, h.RunID)
	if err != nil {
		return Settled{}, err
	}
	var closed []runlog.Header
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if op.ChildRun == "" {
			continue
		}
		child, err := e.runs().Header(ctx, op.ChildRun)
		if err != nil {
			return Settled{}, err
		}
		if child.Inline {
			return e.recoverInline(ctx, h, child.RunID)
		}
		if child.Status == runlog.StatusClosed {
			closed = append(closed, child)
			continue
		}
		running, err := e.runs().Running(ctx, child)
		if err != nil {
			return Settled{}, err
		}
		if running {
			return Settled{RunID: h.RunID, Seconds: 10}, nil
		}
		if s, err := e.Settle(ctx, child.RunID); err != nil || !s.Settled {
			return Settled{RunID: h.RunID, Seconds: s.Seconds}, err
		}
	}

	// An earlier attempt may have died between closing a run and releasing its lock.
	if err := parallel.Each(closed, func(child runlog.Header) error { return e.Engine.unlock(ctx, child) }); err != nil {
		return Settled{}, err
	}

	result, err := e.conclude(ctx, &h)
	if err != nil {
		return Settled{}, err
	}
	if err := e.noteDeadMoves(ctx, &h); err != nil {
		return Settled{}, err
	}
	progress, err := scheduler.ProgressOf(ctx, e.Objects, h)
	if err != nil {
		return Settled{}, err
	}
	if !progress.Done {
		return e.closeInterrupted(ctx, h)
	}
	return e.closeRecovered(ctx, h, result)
}

// recoverInline recovers a deployment that was interrupted after its inline run had begun. Both had the same execution, and nothing follows
// that run, so the deployment gets its result.
func (e deploymentRun) recoverInline(ctx context.Context, h runlog.Header, childID string) (Settled, error) {
	var cause *Refusal
	if h.Cause != "" {
		cause = &Refusal{Error: h.Cause}
	}
	if s, err := e.recoverWithCause(ctx, childID, cause); err != nil || !s.Settled {
		return Settled{RunID: h.RunID, Seconds: s.Seconds}, err
	}
	child, err := e.runs().Header(ctx, childID)
	if err != nil {
		return Settled{}, err
	}
	if _, err := e.conclude(ctx, &h); err != nil {
		return Settled{}, err
	}
	return e.closeRecovered(ctx, h, child.Result)
}

// abandon ends the moves of an ending deployment, and closes the stack runs that it has not started.
func (e deploymentRun) abandon(ctx context.Context, h runlog.Header) error {
	var req request.Request
	err := runstore.Get(ctx, e.Objects, runstore.RequestKey(h.RunID), &req)
	if runstore.IsAbsent(err) {
		return nil // the upload was not admitted
	}
	if err != nil {
		return err
	}
	if err := e.endMoves(ctx, h, req); err != nil {
		return err
	}
	var children []string
	for _, s := range req.Stacks {
		children = append(children, runstore.ChildRunID(req.SaltedRoot(), s.Name, s.StackRef))
		if h.Status == runlog.StatusSettling && h.Command == runlog.CommandDeploy { // a live deployment starts a cleanup as it creates it
			children = append(children, scheduler.CleanupRun(req.SaltedRoot(), s.StackRef))
		}
	}
	return parallel.Each(children, func(id string) error {
		child, err := e.runs().Header(ctx, id)
		switch {
		case errors.Is(err, runlog.ErrNotFound):
			return nil // the deployment ended before it created this run
		case err != nil || child.Status != runlog.StatusNew:
			return err
		}
		child.Failure = &runlog.Failure{Code: codes.NotBegun, Summary: runlog.SummaryNotBegun, Detail: "its deployment ended before its turn came"}
		if child, err = e.closeHeader(ctx, child, runlog.ResultFailed); err != nil {
			return err
		}
		return e.locker().Leave(ctx, lock.RunOf(child))
	})
}

// neverStarted ends a stack's run that has not started and never will. It fences the run, records the reason and recovers it. If the run
// has started in the meantime, the conditional write fails and the run is left alone.
func (e deploymentRun) neverStarted(ctx context.Context, h runlog.Header, why *runlog.OpError) error {
	d := scheduler.NotStartedDiagnostic(h, why)
	h.Status, h.Epoch = runlog.StatusSettling, h.Epoch+1
	h.Diagnostics = append(h.Diagnostics, d)
	h.Failure = firstFailure(diag.Diagnostics{d})
	if _, err := e.runs().UpdateHeader(ctx, h); err != nil {
		if errors.Is(err, runlog.ErrConflict) {
			return nil
		}
		return fmt.Errorf("fencing run %s: %w", h.RunID, err)
	}
	_, err := e.Settle(ctx, h.RunID)
	return err
}

// unlock has nothing to do, because abandon releases the locks of a deployment's moves.
func (e deploymentRun) unlock(context.Context, runlog.Header) error { return nil }
