package asl

import (
	"context"
	"time"
)

// invokeAndWait is the task that invokes a function and then waits for a callback with its task token
// (https://docs.aws.amazon.com/step-functions/latest/dg/connect-to-resource.html#connect-wait-token).
const invokeAndWait = "invoke.waitForTaskToken"

// SendTaskSuccess completes the task that waits for token, with output as its result. If this executor has no such task, the error is an
// *APIError with CodeTaskTimedOut.
func (e *Executor) SendTaskSuccess(token string, output []byte) error {
	result, err := decode(output)
	if err != nil {
		return &APIError{CodeInvalidOutput, "Invalid Output: not JSON"}
	}
	waiting, ok := e.tokens.LoadAndDelete(token)
	if !ok {
		return &APIError{CodeTaskTimedOut, "Task Timed Out: 'Provided task does not exist anymore'"}
	}
	waiting.(chan any) <- result
	return nil
}

// awaitToken runs lambda:invoke.waitForTaskToken. The callback may arrive before the function has returned.
func (v *visit) awaitToken(of TaskDetails, arguments map[string]any) (any, error) {
	e := v.run.e
	answered := make(chan any, 1)
	e.tokens.Store(v.token, answered)
	defer e.tokens.Delete(v.token)
	began := e.timers.Now()
	invoked, err := v.invoke(arguments)
	if err != nil {
		return nil, err
	}
	submitted, err := newDoc(invoked)
	if err != nil {
		return nil, err
	}
	if err := v.add(Event{Type: TaskSubmitted, TaskSubmitted: &TaskOutputDetails{TaskDetails: of, Output: submitted.text}}); err != nil {
		return nil, err
	}
	left := v.timeout
	if left > 0 {
		left = max(left-e.timers.Now().Sub(began), 1)
	}
	ctx, release := newDeadline(v.ctx, e.timers, left)
	defer release()
	select {
	case result := <-answered:
		return result, nil
	case <-ctx.Done():
	}
	if v.ctx.Err() != nil {
		return nil, context.Cause(v.ctx)
	}
	return nil, errTimedOut
}

// taskTimeout returns the task's timeout, or 0 if it has none.
func (v *visit) taskTimeout() (time.Duration, error) {
	p := v.state.timeoutPath
	if p == nil {
		return v.state.timeout, nil
	}
	data, err := v.filter(v.state.inputPath, v.raw.value)
	if err != nil {
		return 0, err
	}
	d, err := v.secondsAt(*p, data)
	if err != nil || d == 0 {
		return 0, v.runtime("The TimeoutSecondsPath parameter does not reference a positive integer: %s", p.text)
	}
	return d, nil
}
