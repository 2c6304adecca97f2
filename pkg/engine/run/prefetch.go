package run

import (
	"context"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A step begins with reads and ends with a write. If one invocation takes consecutive steps, a step can start the reads of a later one
// during its own last write. The later step is then in the same position as one that was delayed after its reads.
//
// A stack's lock and state are never read early, and neither is the cancellation that a stack checks before a wave.

// stepID identifies a step of a run. decision is 0 unless the action is ActionNext.
type stepID struct {
	runID    string
	action   string
	decision int
}

// stepReads are the first reads of a step. start begins them, and returns the context that has their results.
type stepReads struct {
	id    stepID
	start func(context.Context) context.Context
}

// startEarly starts the reads of a later step of the invocation. It does nothing outside an invocation.
func (r stepReads) startEarly(ctx context.Context) {
	if inv := invocationOf(ctx); inv != nil {
		inv.prefetched[r.id] = r.start(inv.base)
	}
}

// begin returns the context of the step, with the reads that were started early or else with new ones. due is false if the header shows
// that a duplicate invocation has taken the step. Early reads may have missed that invocation's writes, so they are discarded.
func (r stepReads) begin(ctx context.Context, due bool) context.Context {
	inv := invocationOf(ctx)
	early := inv.prefetched[r.id]
	delete(inv.prefetched, r.id)
	if early != nil && due {
		return early
	}
	return r.start(ctx)
}

// readsOfOpen reads a run's cancellation and plan.
func (e *Engine) readsOfOpen(h runlog.Header) stepReads {
	return stepReads{stepID{h.RunID, ActionOpen, 0}, func(ctx context.Context) context.Context {
		return ahead.Read(ctx, e.Objects, append(runstore.CancelKeys(h.RunID, h.Root), runstore.PlanKey(h.RunID))...)
	}}
}

// readsOfNext reads what stops a run, and a decision in case it is already stored.
func (e *Engine) readsOfNext(h runlog.Header, decision int) stepReads {
	return stepReads{stepID{h.RunID, ActionNext, decision}, func(ctx context.Context) context.Context {
		return ahead.Read(ctx, e.Objects, append(scheduler.StopKeys(h), runstore.DecisionKey(h.RunID, decision))...)
	}}
}

// readsOfClose reads a stack's rollback journal, the indexes of the exports and of its history, and the record of what it runs.
func (e *Engine) readsOfClose(h runlog.Header) stepReads {
	return stepReads{stepID{h.RunID, ActionClose, 0}, func(ctx context.Context) context.Context {
		if h.Provenance != nil {
			ctx = e.records().Ahead(ctx, h.Stack)
		}
		return e.states().Of(h.State()).AheadOfEnd(ctx)
	}}
}

// prefetchInline starts the reads of an inline run that a deployment's decision is about to start. A stack without changes ends in the same
// invocation, so the reads of the deployment's last decision start too.
func (e *Engine) prefetchInline(ctx context.Context, h runlog.Header, next step.Step) {
	inv := invocationOf(ctx)
	if !startsInline(next) {
		return
	}
	e.readsOfOpen(runlog.Header{RunID: next.Items[0].ChildRun, Root: h.Root}).startEarly(ctx)
	if inv.planned != nil && inv.planned.Idle() {
		e.readsOfNext(h, next.Decision).startEarly(ctx)
	}
}

// prefetchPlan starts the reads with which a stack is planned under its lock. A first deploy also needs a listing. If the deployment's
// plan is not at hand, only --direct requests that just in case, because its bucket is far away.
func (e *Engine) prefetchPlan(ctx context.Context, h runlog.Header, req request.Request) context.Context {
	files := e.states().Of(h.State())
	if h.Command == runlog.CommandDeploy && e.wasShownWithState(ctx, req) {
		return files.AheadOfRedeploy(ctx)
	}
	ctx = files.AheadOfPlan(ctx)
	inv := invocationOf(ctx)
	if inv.planned.IsNew() || (inv.planned == nil && h.Command == runlog.CommandDeploy && e.mode().Together) {
		return files.AheadOfFirstDeploy(ctx)
	}
	return ctx
}

// wasShownWithState reports whether a run is bound to a plan that started from its stack's state. It looks only where one process executes
// the whole deployment, and so has that plan in memory.
func (e *Engine) wasShownWithState(ctx context.Context, req request.Request) bool {
	if req.PlanRun == "" || !e.mode().Together {
		return false
	}
	views, err := e.documents().Views(ctx, e.Objects, req.PlanRun)
	return err == nil && views.Bindings[runstore.StackID(req.Stacks[0].StackRef)].StateETag != ""
}

// prefetchRole assumes a stack's role in the background. It ignores errors, because the planner checks the role again and reports them.
func (e *Engine) prefetchRole(ctx context.Context, runID string, s request.Stack) (wait func()) {
	var assuming sync.WaitGroup
	if e.Roles != nil && s.Role != nil {
		assuming.Go(func() { _, _ = e.Roles.Check(s.Acting(ctx, runID), s.Account) })
	}
	return assuming.Wait
}
