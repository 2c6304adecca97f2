package durable

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/flowcheck"
	"github.com/slipway-cdk/slipway/pkg/rollout/isolated"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// turnTime is how long a turn (one invocation of a rollout) keeps starting new work. Even the longest call, started at the end of this
	// time, finishes within Lambda's timeout.
	turnTime = 3 * time.Minute
	// maxCalls limits how many calls a rollout's Starlark program may make, to stop endless loops.
	maxCalls = 20_000
	// maxPrinted limits how many printed lines are kept between two calls from the Starlark program to Go.
	maxPrinted = 20
	// pollInterval is the delay before the next check of work that another process is doing.
	pollInterval = 5 * time.Second
)

// turn is one invocation of a rollout. It reruns the rollout's Starlark program from the start, using the recorded results of earlier
// calls, and continues until a call has to wait.
type turn struct {
	*Engine
	order   *spec.Order
	runner  *runner
	j       *replayLog
	summary eventlog.Summary
	began   time.Time
	printed int
	// seenRunning is when the current call has found no stop request.
	seenRunning time.Time
	// begunStacks caches the results of stacksBegunBy.
	begunStacks map[string][]addrs.StackRef
}

func (e *Engine) advance(ctx context.Context, id string, c *runner) (next *step, err error) {
	t := &turn{Engine: e, runner: c, began: e.Runs.Clock.Now()}
	if t.order, err = e.Order(ctx, id); err != nil {
		return nil, err
	}
	if t.j, t.summary, err = e.loadLog(ctx, id); err != nil {
		return nil, err
	}
	if t.callInProgress(ctx) {
		// A concurrent invocation is calling a function. It will save the result with a conditional write to the rollout's replay log,
		// which would fail if this invocation changed the log first. So wait.
		return pause(kindPark, pollInterval), nil
	}
	if len(t.j.Events) == 0 {
		t.emit(started(t.order))
		for _, note := range t.order.Notes() {
			t.warn("%s", note)
		}
	}
	if !t.j.ProgramEnded {
		next, err = t.runProgram(ctx)
	}
	if err == nil && next == nil {
		next, err = t.revert(ctx)
	}
	if err == nil {
		next, err = t.recordRefusals(ctx, next)
	}
	if err != nil {
		return nil, err
	}
	if err := t.flush(ctx); err != nil {
		return nil, err
	}
	switch retry := pause(kindPark, t.j.Retry.Sub(t.now())); {
	case t.j.Sent < len(t.j.Events) && (next == nil || next.Kind == kindPark && next.Seconds > retry.Seconds):
		next = retry
	case next == nil:
		if err := t.close(ctx); err != nil {
			return nil, err
		}
		return t.ending(ctx, id, t.j.Events), nil
	}
	return next, t.j.Save(ctx)
}

func (t *turn) outOfTime() bool { return t.now().Sub(t.began) > turnTime }

// runProgram runs the rollout's Starlark program. If the program has to wait, the result describes the wait. The result is nil if the
// program has succeeded or failed.
func (t *turn) runProgram(ctx context.Context) (*step, error) {
	if t.order.Revert != nil {
		t.j.ProgramEnded = true
		t.j.Revert = &revertProgress{Returns: t.order.Start.Returns}
		return nil, nil
	}
	var err error = spec.Failf("program_changed", "the rollout was started with a program that this release does not have")
	if job, known := isolated.JobFor(t.order.Hash, t.order.Drivers); known {
		job.Arguments = t.order.Arguments()
		job.Recorded = t.j.Replay()
		err = t.Program(ctx, job, rollout.HostFunc(t.execute), t.print)
	}
	if next, waits := errors.AsType[*step](err); waits {
		return next, nil
	}
	if failed, ok := errors.AsType[*isolated.Failure](err); ok {
		if n := len(t.j.Entries); failed.Lost && n > 0 {
			failed.Message += "; its last recorded call was at " + t.j.Entries[n-1].At
		}
		err = spec.Failf(failed.Code, "%s", failed.Message)
	}
	if failed, ok := errors.AsType[*spec.Failure](err); ok {
		t.keepAdvice(failed)
		t.emit(t.summary.CloseOut(failed.Reason, failed.Message)...)
	} else if err != nil {
		return nil, err
	}
	t.j.ProgramEnded = true
	t.j.Pending = nil
	if t.summary.Complete {
		return nil, nil
	}
	t.j.Revert, err = t.afterFailure(ctx)
	return nil, err
}

// execute performs and records a call from the Starlark program that is not in the replay log yet. Any error stops the program. An error
// of type *step suspends the program until the next invocation, and a *spec.Failure ends the program permanently.
func (t *turn) execute(ctx context.Context, c rollout.Call) (any, error) {
	if c.Seq >= maxCalls {
		return nil, spec.Failf("program_too_long", "%s: the program has made %d calls", c.At, maxCalls)
	}
	if c.Kind == rollout.KindReport {
		if err := t.report(ctx, c); err != nil {
			return nil, err
		}
		return t.record(c, rollout.Accepted()) // The event is only queued here. It is delivered later.
	}
	if t.j.Pending == nil {
		t.j.Pending = &pendingCall{Since: t.now()}
	}
	if t.outOfTime() {
		return nil, &step{Kind: kindAgain}
	}

	checking := ctx
	if t.order.Callback == "" { // A receiver may take minutes.
		checking = ahead.Read(ctx, t.Runs.Objects, stopKey(t.order.ID))
	}
	if err := t.flush(ctx); err != nil {
		return nil, err
	}

	result, err := t.perform(checking, c)
	t.seenRunning = time.Time{}
	if err != nil {
		return nil, err
	}

	result, err = t.record(c, result)
	if err != nil || isBuiltin(c) { // A built-in function may be repeated, so its result can wait for the next save.
		return result, err
	}

	return result, t.j.Save(context.WithoutCancel(ctx))
}

// report emits an event on behalf of the rollout's Starlark program.
func (t *turn) report(ctx context.Context, c rollout.Call) error {
	e, err := c.Event()
	if err != nil {
		return spec.Failf("program_failed", "%s: %v", c.At, err)
	}
	// Validate the rollout's steps when the first stage or step starts. By then the Starlark program has run its own checks, so its errors
	// take precedence. The CLI validates the steps too, but a control plane can't rely on the CLI.
	if starts := e.Type == rollout.StageStarted || e.Type == rollout.StepStarted; starts && !t.order.Legacy && !hasBegun(t.j.Events) {
		if problems := flowcheck.Problems(t.order); len(problems) > 0 {
			t.emit(eventlog.Event{Type: rollout.StepFailed, Data: problems[0]})
			return &spec.Failure{Reason: problems[0].Reason, Message: problems[0].Error}
		}
	}
	if err := t.pruneBefore(ctx, e); err != nil {
		return err
	}

	event := eventlog.Event{Type: e.Type, Data: e.Data}
	switch e.Type {
	case rollout.StepFailed:
		event.Data = t.worstFailure(e.Data)
	case rollout.ServiceFailed:
		if event.Code, err = t.codeOfService(ctx, e.Data); err != nil {
			return err
		}
	}
	t.emit(event)
	return nil
}

func (t *turn) perform(ctx context.Context, c rollout.Call) (any, error) {
	stop, err := t.Stopped(ctx, t.order.ID)
	if err == nil && stop == nil {
		t.seenRunning = t.now()
	}

	switch {
	case err != nil:
		return nil, err
	// Stop only if no run is in progress. A run that has already started must end first.
	case stop != nil && len(t.j.Pending.Running()) == 0:
		return nil, stop
	case c.Kind == rollout.KindRequest:
		return rollout.Accepted(), t.planAndRequestApproval(ctx, c)
	case c.Kind == rollout.KindSleep:
		return t.timedSleep(c)
	case c.Idempotent:
		return t.idempotentFunction(ctx, c)
	case c.Kind == rollout.KindReceive:
		return t.approval(ctx)
	case c.Kind == rollout.KindEvaluate:
		return t.evaluate(ctx, c)
	}
	return t.function(ctx, c)
}

// record adds the result of a call to the replay log. It returns the result after a JSON round trip, as every replay will see it.
func (t *turn) record(c rollout.Call, result any) (any, error) {
	entry := ReplayEntry{Seq: c.Seq, At: c.At}
	var plain any
	body, err := format.Marshal(result)
	if err == nil {
		err = format.Unmarshal(body, &plain)
	}
	if err == nil {
		entry.Record, err = rollout.Answered(c, plain)
	}
	if t.summary.Step != nil {
		entry.Step = t.summary.Step.Position
	}
	t.j.Entries = append(t.j.Entries, entry)
	t.j.Pending = nil
	t.printed = 0
	return plain, err
}

// emit assigns sequence numbers to events and adds the events to the replay log.
func (t *turn) emit(events ...eventlog.Event) {
	for _, e := range events {
		e.Number = len(t.j.Events) + 1
		if e.Time.IsZero() {
			e.Time = t.now()
		}
		if e.Type == rollout.StepFailed {
			e.Code = t.j.Code
		}
		e.Advised = e.Advised.And(t.j.Advised)
		e = fitted(e)
		t.j.Events = append(t.j.Events, e)
		t.summary.Add(e)
	}
}

func fitted(e eventlog.Event) eventlog.Event {
	e.Data = fitEvent(e.Data)
	e.Message = texts.Fit(e.Message, maxEventText)
	e.By = texts.Fit(e.By, maxEventText)
	e.Advised = e.Advised.In(e.Message, e.Data.Reason, e.Data.Error)
	return e
}

func (t *turn) warn(text string, args ...any) {
	message := diag.Sayf(text, args...)
	t.emit(eventlog.Event{Type: eventlog.Warned, Message: message.Plain, Advised: message.Advised})
}

// keepAdvice remembers the commands of a failure whose message an event will repeat. failure may be nil.
func (t *turn) keepAdvice(failure error) { t.j.Advised = t.j.Advised.And(diag.AdvisedBy(failure)) }

// warnOnce is like warn, but does not repeat the warning. It is needed because an unfinished call is executed again in every invocation of
// the rollout.
func (t *turn) warnOnce(text string, args ...any) {
	if message := diag.Sayf(text, args...); !slices.Contains(t.j.Pending.Warnings, message.Plain) {
		t.j.Pending.Warnings = append(t.j.Pending.Warnings, message.Plain)
		t.warn("%s", message)
	}
}

// print emits a line that the rollout's Starlark program has printed. Every invocation reruns the program from the start, so lines can
// repeat. If an earlier invocation stopped at an unfinished call, it has already emitted the lines before that call, and they are dropped.
func (t *turn) print(line string) {
	if t.printed++; t.j.Pending == nil && t.printed <= maxPrinted {
		t.emit(eventlog.Event{Type: eventlog.Printed, Message: line})
	}
}

func (t *turn) secrets(ctx context.Context) (spec.Secrets, error) {
	return spec.Unseal(ctx, t.Runs.Vault.Sealer, t.runner.Sealed, openKey(t.order.ID))
}

// close finishes a rollout that has no work left and no events to deliver. It emits the result and deletes the token for the callback URL.
func (t *turn) close(ctx context.Context) error {
	result := runlog.ResultSucceeded
	switch {
	case eventlog.HasReason(t.summary.Failure, codes.Superseded):
		result = runlog.ResultPartial
	case !t.summary.Complete:
		result = runlog.ResultFailed
	case t.j.Partial:
		result = runlog.ResultPartial
	}
	if !t.summary.Over() {
		if err := t.forgetVersions(ctx); err != nil {
			t.warn("old versions were not deleted, which the next rollout tries again: %v", err)
		}
		t.emit(eventlog.Event{Type: eventlog.Ended, Result: string(result)})
	}
	if err := t.flush(ctx); err != nil {
		return err
	}
	if err := t.Runs.Objects.Delete(ctx, openKey(t.order.ID), objectstore.Condition{}); err != nil {
		return fmt.Errorf("closing rollout %s: %w", t.order.ID, err)
	}
	return t.Site.Release(t.order.ID)
}
