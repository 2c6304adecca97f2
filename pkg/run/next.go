package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/run/step"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// defaultHistory is the number of events after which a run goes on in a successor execution; Step Functions ends an execution at
// 25,000 (https://docs.aws.amazon.com/step-functions/latest/dg/service-quotas.html).
const defaultHistory = 14000

// Next folds what the last wave has done and decides what comes now. Decision n is made once: asked again,
// Next answers what it has answered before.
func (e *Engine) Next(ctx context.Context, in PlannerInput) (step.Step, error) {
	h, err := e.ownHeader(ctx, in)
	if err != nil {
		return step.Step{}, err
	}
	ctx = ahead.Read(ctx, e.Objects, append(scheduler.CancelKeys(h), runstore.DecisionKey(in.RunID, in.Decision))...)
	if h.Kind == runlog.KindStack && h.Status == runlog.StatusOpen && in.Decision == h.Decision+1 {
		files := e.states().Of(h.State())
		soon := files.AheadOfWork
		if e.memory().Remembers(in.RunID, h.Decision) {
			soon = files.AheadOfMore
		}
		ctx = soon(ctx)
		if e.Wake != nil {
			ctx = ahead.Read(ctx, e.Objects, runstore.PacesKey(h.Stack.Account))
		}
	}
	var made scheduler.Decision
	switch err := runstore.Get(ctx, e.Objects, runstore.DecisionKey(in.RunID, in.Decision), &made); {
	case err == nil:
		return e.repeatDecision(ctx, h, made)
	case !errors.Is(err, objectstore.ErrNotFound):
		return step.Step{}, err
	}
	switch {
	case h.Result != "":
		return step.Step{RunID: h.RunID, Kind: step.Done, Decision: in.Decision}, nil
	case h.Status == runlog.StatusSettling:
		return step.Step{}, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
	case h.Status == runlog.StatusNew:
		return e.Open(ctx, in) // Open has waited for something, and goes on
	}
	return e.work(h).next(ctx, h, in)
}

// decide loads the run, calls choose for its next step, and stores that decision.
func (e *Engine) decide(
	ctx context.Context, h runlog.Header, in PlannerInput, choose func(context.Context, *scheduler.Turn) (step.Step, error),
) (step.Step, error) {
	if in.Decision != h.Decision+1 {
		return step.Step{}, &HandlerError{Name: ErrorBadRequest, Err: fmt.Errorf("run %s is at decision %d, and %d was requested", h.RunID, h.Decision, in.Decision)}
	}
	t := e.turn(h, in.Decision)
	if err := t.Load(ctx); err != nil {
		return step.Step{}, err
	}
	t.Throttled = in.Last.throttled()
	t.Decision.History += historyOfRetries(t, in.Retries)
	answer, err := choose(ctx, t)
	if err != nil {
		return step.Step{}, err
	}
	if answer.Kind == step.Wave {
		answer.Seconds = t.BackOff(ctx)
	}
	return e.commitDecision(ctx, t, answer)
}

// throttled returns the operations that the state machine has given up on because of throttling.
func (l *LastStep) throttled() map[string]bool {
	if l == nil {
		return nil
	}
	ops := map[string]bool{}
	for _, it := range l.Items {
		if it.Throttled != "" {
			ops[it.Throttled] = true
		}
	}
	return ops
}

// repeatDecision repeats a decision that stands, and finishes what the process that made it may have left undone.
func (e *Engine) repeatDecision(ctx context.Context, h runlog.Header, made scheduler.Decision) (step.Step, error) {
	if h.Status == runlog.StatusSettling {
		return step.Step{}, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
	}
	if h.Decision >= made.Decision || h.Status != runlog.StatusOpen {
		return made.Step, nil
	}
	h.Decision, h.Phase, h.Waves = made.Decision, string(made.Phase), made.Waves
	if _, err := e.Log.UpdateHeader(ctx, h); err != nil && !errors.Is(err, runlog.ErrConflict) {
		return step.Step{}, fmt.Errorf("updating the header of run %s: %w", h.RunID, err)
	}
	return made.Step, nil
}

// commitDecision writes the decision, once, and moves the header on.
func (e *Engine) commitDecision(ctx context.Context, t *scheduler.Turn, answer step.Step) (step.Step, error) {
	answer.RunID, answer.Epoch, answer.Decision = t.Header.RunID, t.Header.Epoch, t.Number+1
	t.Decision.History += historyOf(answer)
	if t.Decision.History > cmp.Or(e.History, defaultHistory) && t.Last.History > 0 && (answer.Kind == step.Wave || answer.Kind == step.Wait) {
		// The work of this decision is done by the next one, in the successor. A step that alone is too much for the
		// budget would be too much for the successor, too: it is done.
		successor, err := e.runs().Successor(ctx, t.Header, t.Number)
		if err != nil {
			return step.Step{}, err
		}
		answer = step.Step{RunID: t.Header.RunID, Kind: step.Continue, Decision: t.Number + 1, Epoch: t.Header.Epoch, Successor: successor}
		t.Decision.History = 0
	}
	if answer.Kind == step.Wave {
		t.Decision.Waves++
	}
	t.Decision.Step = answer
	taken, err := runstore.PutOrTake(ctx, e.Objects, runstore.DecisionKey(t.Header.RunID, t.Number), &t.Decision)
	if err != nil {
		return step.Step{}, err
	}
	t.Header.Decision, t.Header.Phase, t.Header.Waves = t.Number, string(t.Decision.Phase), t.Decision.Waves
	_, err = e.Log.UpdateHeader(ctx, t.Header)
	switch {
	case errors.Is(err, runlog.ErrConflict):
		// Somebody else moved the header: a twin of this call, or a fence. The fence must win.
		now, err := e.runs().Header(ctx, t.Header.RunID)
		if err != nil {
			return step.Step{}, err
		}
		return e.repeatDecision(ctx, now, t.Decision)
	case err != nil:
		return step.Step{}, fmt.Errorf("updating the header of run %s: %w", t.Header.RunID, err)
	}
	if t.Memory != nil && !taken && answer.Kind != step.Done {
		t.Memory.Keep(t)
	}
	return t.Decision.Step, nil
}

// historyOf estimates how many history events a step will cost, generously: the Lambda task and choice around
// it, and for every item its iteration, choice and task with a retry.
func historyOf(s step.Step) int {
	n := 12
	if len(s.Stacks) > 0 || s.Kind == step.Wave && s.Seconds > 0 {
		n += 6 // the wait is a task, or comes before a wave
	}
	if s.Kind == step.Wave {
		n += 6 + 14*len(s.Items)
	}
	return n
}

// historyOfRetries estimates the history events that retries have added since the last decision: those of the planner's own task,
// and those of the throttled items of the last wave.
func historyOfRetries(t *scheduler.Turn, retries int) int {
	// A try is scheduled, started and failed. A function is tried three times, and the start of a stack seven times and then reported.
	const perTry, ofFunction, ofStack = 3, 3, 10
	tries := max(retries, 0)
	for _, it := range t.Last.Step.Items {
		switch {
		case !t.Throttled[it.Op]:
		case it.Kind == string(plan.KindStack):
			tries += ofStack
		default:
			tries += ofFunction
		}
	}
	return tries * perTry
}
