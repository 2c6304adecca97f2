package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// defaultHistory is the number of history events after which a run continues in a successor execution. Step Functions fails an execution
// at 25,000 events (https://docs.aws.amazon.com/step-functions/latest/dg/service-quotas.html).
const defaultHistory = 14000

// decide loads the run, calls choose for its next step, and stores that decision.
func (e *Engine) decide(
	ctx context.Context, h runlog.Header, in PlannerInput, choose func(context.Context, *scheduler.Turn) (step.Step, error),
) (step.Step, error) {
	if in.Decision != h.Decision+1 {
		return step.Step{}, &HandlerError{Name: ErrorBadRequest, Err: fmt.Errorf("run %s is at decision %d, and %d was requested", h.RunID, h.Decision, in.Decision)}
	}
	t := e.turn(h, in.Decision)
	in.Last.report(t)
	if err := t.Load(ctx); err != nil {
		return step.Step{}, err
	}
	t.Decision.History += historyOfRetries(t, in.Retries) + historyOfPolls(t.Polled)
	if h.Inline && in.Decision == 1 {
		used, err := scheduler.HistoryOf(ctx, e.Objects, e.runs(), h.Parent)
		if err != nil {
			return step.Step{}, err
		}
		t.Decision.History += used
	}
	next, err := choose(ctx, t)
	if err != nil {
		return step.Step{}, err
	}
	if next.Kind == step.Wave {
		next.Seconds = t.BackOff(ctx)
	}
	return e.commitDecision(ctx, t, next)
}

// repeatDecision returns the step of a stored decision. It updates the header, in case the process that stored the decision has died.
func (e *Engine) repeatDecision(ctx context.Context, h runlog.Header, stored scheduler.Decision) (step.Step, error) {
	if h.Status == runlog.StatusSettling {
		return step.Step{}, fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
	}
	if h.Decision >= stored.Decision || h.Status != runlog.StatusOpen {
		return stored.Step, nil
	}
	h.Decision = stored.Decision
	h.Phase = stored.Phase
	h.Waves = stored.Waves
	if _, err := e.runs().UpdateHeader(ctx, h); err != nil && !errors.Is(err, runlog.ErrConflict) {
		return step.Step{}, fmt.Errorf("updating the header of run %s: %w", h.RunID, err)
	}
	return stored.Step, nil
}

// commitDecision stores the decision unless it exists, and advances the header.
func (e *Engine) commitDecision(ctx context.Context, t *scheduler.Turn, next step.Step) (step.Step, error) {
	next.RunID = t.Header.RunID
	next.Epoch = t.Header.Epoch
	next.Decision = t.Number + 1
	t.Decision.History += historyOf(next)
	if t.Decision.History > cmp.Or(e.History, defaultHistory) && t.Last.History > 0 && (next.Kind == step.Wave || next.Kind == step.Wait) {
		// The successor's first decision does the work of this one. A step that exceeds the budget by itself would exceed the successor's
		// too, so the first step of an execution is never postponed.
		successor, err := e.runs().Successor(ctx, t.Header, t.Number)
		if err != nil {
			return step.Step{}, err
		}
		next = step.Step{RunID: t.Header.RunID, Kind: step.Continue, Decision: t.Number + 1, Epoch: t.Header.Epoch, Successor: successor}
		t.Decision.History = 0
	}
	if next.Kind == step.Wave {
		t.Decision.Waves++
	}
	t.Decision.Step = next
	e.prefetchInline(ctx, t.Header, next)
	existed, err := runstore.PutOrGet(ctx, e.Objects, runstore.DecisionKey(t.Header.RunID, t.Number), &t.Decision)
	if err != nil {
		return step.Step{}, err
	}
	t.Header.Decision, t.Header.Phase, t.Header.Waves = t.Number, t.Decision.Phase, t.Decision.Waves
	stored, err := e.runs().UpdateHeader(ctx, t.Header)
	switch {
	case errors.Is(err, runlog.ErrConflict):
		// A duplicate invocation has advanced the header, or the run was fenced. A fence must win.
		now, err := e.runs().Header(ctx, t.Header.RunID)
		if err != nil {
			return step.Step{}, err
		}
		return e.repeatDecision(ctx, now, t.Decision)
	case err != nil:
		return step.Step{}, fmt.Errorf("updating the header of run %s: %w", t.Header.RunID, err)
	}
	invocationOf(ctx).handOn(stored)
	if t.Memory != nil && !existed && next.Kind != step.Done {
		t.Memory.Keep(t)
		t.Memory.StartSave(t, stored, e.Beside)
	}
	return t.Decision.Step, nil
}

// historyOf returns a generous estimate of the history events that a step adds. It counts the Lambda task and the Choice state around the
// step, and for every item an iteration, a Choice state and a task with one retry.
func historyOf(s step.Step) int {
	n := 12
	if len(s.Stacks) > 0 || s.Park || s.Kind == step.Wave && s.Seconds > 0 {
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
	// Server errors have retries of their own, so they count like the latter.
	const perTry, ofFunction, ofStack = 3, 3, 10
	tries := max(retries, 0)
	for _, it := range t.Last.Step.Items {
		switch {
		case !t.Throttled[it.Op]:
		case it.Kind == plan.KindStack, slices.Contains(t.Unavailable, it.Op):
			tries += ofStack
		default:
			tries += ofFunction
		}
	}
	return tries * perTry
}

// historyOfPolls estimates the history events of the polls since the last decision. Each has a Choice state, a Wait state and a task
// with one retry. The last one may have failed.
func historyOfPolls(p *step.Polling) int {
	if p == nil {
		return 0
	}
	return 12 * (p.Polls + 1)
}
