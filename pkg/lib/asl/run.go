package asl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
)

// run holds what this executor keeps in memory about one running execution of a state machine.
type run struct {
	e       *Executor
	machine *Machine
	arn     arn // the state machine's ARN
	record  Execution
	input   doc
	history *recorder
	// ctx is cancelled when the execution is stopped, when another process ends the execution, or when the executor is closed. The context's
	// cause distinguishes these cases.
	ctx    context.Context
	cancel context.CancelCauseFunc

	// woken receives a signal from Executor.Wake. The signal ends the execution's current Wait state at once, or else its next one.
	woken chan struct{}
	// awaited is the ARN of the last execution that this one has started and waited for.
	awaited atomic.Pointer[string]

	// ended is set once the execution's outcome is stored. The "done" channel is closed later, after the Executor.Ended callback has run.
	ended atomic.Bool
	done  chan struct{}
	// final is the finished execution. It is valid only after the "done" channel is closed, and only if err is nil.
	final Execution
	err   error
}

// stopped is the cancellation cause of an execution that was aborted or has timed out.
type stopped struct {
	status           Status
	errorName, cause string
}

func (s *stopped) Error() string { return "execution is " + string(s.status) }

// errLost is the cancellation cause of an execution that another process has ended.
var errLost = errors.New("execution was ended by another process")

func newRun(e *Executor, m *Machine, a arn, record Execution, input doc) *run {
	r := &run{e: e, machine: m, arn: a, record: record, input: input, done: make(chan struct{}), woken: make(chan struct{}, 1)}
	r.ctx, r.cancel = context.WithCancelCause(e.base)
	r.history = newRecorder(e.Store, record.ARN, 1, func() { r.cancel(errLost) })
	return r
}

func (r *run) stop(s *stopped) { r.cancel(s) }

// passWakeOn wakes the execution that this one waits for, if this one has a pending signal.
func (r *run) passWakeOn() {
	if child := r.awaited.Load(); child != nil && len(r.woken) > 0 {
		r.e.Wake(*child)
	}
}

// drive runs the execution to completion and stores the outcome.
func (r *run) drive() {
	defer r.cancel(context.Canceled)
	if r.machine.timeout > 0 {
		r.e.work.Go(func() {
			if r.e.timers.Sleep(r.ctx, r.machine.timeout) == nil {
				r.stop(&stopped{status: StatusTimedOut})
			}
		})
	}
	out, last, err := r.walk(r.ctx, &r.machine.states, r.input, 0, nil)
	r.history.seal()
	outcome, event := r.outcome(out, last, err)
	switch {
	case outcome.Status != "":
		r.final, r.err = r.finish(outcome, event)
	case errors.Is(err, errLost):
		r.final, r.err = r.e.Store.Get(context.Background(), r.record.ARN)
	default:
		// The executor was closed before the execution ended. Store the history events that are still queued, because they help whoever
		// recovers the execution.
		if rest := r.history.unwritten(); len(rest) > 0 {
			// an error is ignored, because the executor is closing either way
			_ = r.e.Store.AppendHistory(context.Background(), r.record.ARN, rest)
		}
		r.err = ErrClosed
	}
	if r.err == nil {
		// Mark the execution as ended before r.e.report calls the Executor.Ended callback. The callback may wake a goroutine that waits for
		// this execution. That goroutine would otherwise see the execution as still running, and would wait again.
		r.ended.Store(true)
		r.e.report(r.final)
		r.e.mu.Lock()
		delete(r.e.runs, r.record.ARN)
		r.e.mu.Unlock()
	}
	close(r.done)
}

// outcome converts the result of running the states (out or err) into the execution's final status and its last history event. The Outcome
// is zero if the execution has not ended.
func (r *run) outcome(out doc, last int64, err error) (Outcome, Event) {
	now := r.e.Clock.Now()
	o := Outcome{StoppedAt: now}
	e := Event{ID: r.history.last + 1, PreviousEventID: last, Timestamp: now}
	var s *stopped
	var f *failure
	switch {
	case err == nil:
		o.Status = StatusSucceeded
		o.Output = json.RawMessage(out.text)
		e.Type = ExecutionSucceeded
		e.ExecutionSucceeded = &ExecutionSucceededDetails{Output: out.text}
		return o, e
	case errors.As(err, &s):
		o.Status = s.status
		o.Error = s.errorName
		o.Cause = s.cause
		e.PreviousEventID = r.history.last
		if s.status == StatusTimedOut {
			e.Type = ExecutionTimedOut
			e.ExecutionTimedOut = &ErrorDetails{s.errorName, s.cause}
		} else {
			e.Type = ExecutionAborted
			e.ExecutionAborted = &ErrorDetails{s.errorName, s.cause}
		}
		return o, e
	case errors.Is(err, errHistoryFull):
		f = &failure{name: errRuntime, cause: fmt.Sprintf("The execution reached the maximum number of history events (%d).", historyLimit)}
	case !errors.As(err, &f):
		return Outcome{}, Event{}
	}
	o.Status = StatusFailed
	o.Error = cut(f.name, maxErrorName)
	o.Cause = cut(f.cause, maxErrorCause)
	e.Type = ExecutionFailed
	e.PreviousEventID = f.at
	e.ExecutionFailed = &ErrorDetails{o.Error, o.Cause}
	return o, e
}

// finishRetries limits the attempts to store an execution's outcome.
var finishRetries = backoff.Policy{First: 100 * time.Millisecond, Attempts: 5, Interrupted: backoff.LastError}

// finish stores the execution's final status and its last history event. If another process has already ended the execution, finish returns
// what that process stored.
func (r *run) finish(o Outcome, end Event) (Execution, error) {
	var x Execution
	err := finishRetries.Retry(r.e.base, r.e.timers, func(error) bool { return true }, func() (err error) {
		// Use a background context, so that the outcome is stored even while the executor closes.
		x, err = r.e.Store.Finish(context.Background(), r.record.ARN, o, append(r.history.unwritten(), end))
		if err == nil || errors.Is(err, ErrNotRunning) {
			return nil
		}
		r.history.outcomeUnknown = true
		return err
	})
	if err != nil {
		return Execution{}, fmt.Errorf("recording the end of execution %s: %w", r.record.ARN, err)
	}
	return x, nil
}

// add appends an event to the execution history, and returns its ID. previous becomes its previousEventId. add fails if r.ctx has been
// cancelled or the history is full.
func (r *run) add(previous int64, e Event) (int64, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	e.PreviousEventID = previous
	e.Timestamp = r.e.Clock.Now()
	return r.history.add(e)
}

// item is the array element that one iteration of a Map state processes, with its index.
type item struct {
	index int
	value any
}

// walk runs the states of a machine, or of one Map iteration, from StartAt to the end. It returns the output and the ID of the last event.
func (r *run) walk(ctx context.Context, sc *scope, in doc, last int64, it *item) (doc, int64, error) {
	for name := sc.startAt; ; {
		v := &visit{run: r, ctx: ctx, state: sc.states[name], raw: in, last: last, item: it}
		out, next, err := v.enter()
		if err != nil {
			return doc{}, v.last, err
		}
		if next == "" {
			return out, v.last, nil
		}
		in = out
		last = v.last
		name = next
	}
}
