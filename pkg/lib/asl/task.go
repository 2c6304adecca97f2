package asl

import (
	"context"
	"errors"
	"fmt"
)

// errTimedOut reports that a call has exceeded its task's timeout.
var errTimedOut = errors.New("task timed out")

// task runs a Task state once.
func (v *visit) task() (doc, error) {
	if v.state.resource.action == invokeAndWait {
		v.token = v.run.e.uuid()
	}
	arguments, err := v.effective()
	if err != nil {
		return doc{}, err
	}
	if v.timeout, err = v.taskTimeout(); err != nil {
		return doc{}, err
	}
	parameters, err := v.encodeWithinLimit(arguments, "The state/task '"+v.state.name+"' provided parameters")
	if err != nil {
		return doc{}, err
	}
	of := TaskDetails{ResourceType: v.state.resource.service, Resource: v.state.resource.action}
	if err := v.add(Event{Type: TaskScheduled, TaskScheduled: &TaskScheduledDetails{
		TaskDetails: of, Region: v.run.arn.region, Parameters: parameters.text, TimeoutInSeconds: int64(v.timeout.Seconds()),
	}}); err != nil {
		return doc{}, err
	}
	if err := v.add(Event{Type: TaskStarted, TaskStarted: &of}); err != nil {
		return doc{}, err
	}
	// The type assertion is safe, because the loader has checked that the task's Parameters field is an object.
	result, err := v.call(of, arguments.(map[string]any))
	var out doc
	if err == nil {
		out, err = v.encodeResult(result, of.ResourceType)
	}
	if err != nil {
		return doc{}, v.taskFailed(of, err)
	}
	if err := v.add(Event{Type: TaskSucceeded, TaskSucceeded: &TaskOutputDetails{TaskDetails: of, Output: out.text}}); err != nil {
		return doc{}, err
	}
	return v.result(result)
}

func (v *visit) call(of TaskDetails, arguments map[string]any) (any, error) {
	switch of.Resource {
	case "invoke":
		return v.invoke(arguments)
	case invokeAndWait:
		return v.awaitToken(of, arguments)
	case "startExecution":
		x, err := v.startExecution(arguments)
		if err != nil {
			return nil, err
		}
		return v.started(x), nil
	}
	return v.startExecutionSync(of, arguments)
}

// taskFailed adds a TaskFailed or TaskTimedOut event to the history, and returns the failure for Retry and Catch to handle. If err is not a
// failure of the task, for example a cancellation, it returns err and adds no event.
func (v *visit) taskFailed(of TaskDetails, err error) error {
	if errors.Is(err, errTimedOut) {
		if err := v.add(Event{Type: TaskTimedOut, TaskTimedOut: &TaskErrorDetails{TaskDetails: of, Error: errTimeout}}); err != nil {
			return err
		}
		return &failure{name: errTimeout, at: v.last}
	}
	var f *failure
	if !errors.As(err, &f) {
		return err
	}
	cause := cut(f.cause, maxErrorCause)
	if err := v.add(Event{Type: TaskFailed, TaskFailed: &TaskErrorDetails{of, cut(f.name, maxErrorName), cause}}); err != nil {
		return err
	}
	if f.name == errRuntime {
		return f
	}
	return &failure{f.name, cause, v.last}
}

// text returns the task's string argument with the given name.
func (v *visit) text(arguments map[string]any, name string) (string, error) {
	s, ok := arguments[name].(string)
	if !ok {
		return "", v.runtime("The value for the field '%s' must be a string", name)
	}
	return s, nil
}

// startExecution starts another execution. Its errors have the same names as in Step Functions' service integration.
func (v *visit) startExecution(arguments map[string]any) (Execution, error) {
	machine, err := v.text(arguments, "StateMachineArn")
	if err != nil {
		return Execution{}, err
	}
	var name string
	if _, ok := arguments["Name"]; ok {
		if name, err = v.text(arguments, "Name"); err != nil {
			return Execution{}, err
		}
		if err := checkName(name); err != nil {
			return Execution{}, v.serviceFailure(err)
		}
	}
	input := ""
	if in, ok := arguments["Input"]; ok {
		if input, err = encode(in); err != nil {
			return Execution{}, err
		}
	}
	// Ignore cancellation, so that starting the execution is never interrupted halfway.
	x, err := v.run.e.Start(context.WithoutCancel(v.ctx), machine, name, []byte(input))
	if err != nil {
		return Execution{}, v.serviceFailure(err)
	}
	return x, nil
}

// serviceFailure converts an error from the executor's API to a task failure. An error that is not an *APIError, such as an unreachable
// store, becomes an SdkClientException, which is worth retrying.
func (v *visit) serviceFailure(err error) error {
	if errors.Is(err, ErrClosed) {
		return err
	}
	if apiErr, ok := errors.AsType[*APIError](err); ok {
		cause := fmt.Sprintf("%s (Service: AWSStepFunctions; Status Code: 400; Error Code: %s; Request ID: %s; Proxy: null)", apiErr.Message, apiErr.Code, v.requestID())
		return &failure{name: "StepFunctions." + apiErr.Code + "Exception", cause: cause}
	}
	return &failure{name: "StepFunctions.SdkClientException", cause: err.Error()}
}

// started builds the StartExecution response.
func (v *visit) started(x Execution) map[string]any {
	response := map[string]any{"ExecutionArn": x.ARN, "StartDate": integer(x.StartedAt.UnixMilli())}
	return v.addResponseMetadata(response, len(x.ARN)+len(`{"executionArn":"","startDate":1.772366400000E9}`), map[string]string{"Content-Type": "application/x-amz-json-1.0"})
}

// startExecutionSync starts a child execution and waits for it to end. If the task times out or the parent execution ends first, the child
// is stopped, because its result is no longer needed.
func (v *visit) startExecutionSync(of TaskDetails, arguments map[string]any) (any, error) {
	child, err := v.startExecution(arguments)
	if err != nil {
		return nil, err
	}
	v.run.awaited.Store(&child.ARN)
	v.run.passWakeOn()

	submitted, err := newDoc(v.started(child))
	if err != nil {
		return nil, err
	}
	e := v.run.e
	ctx, release := newDeadline(v.ctx, e.timers, v.timeout)
	defer release()
	err = v.add(Event{Type: TaskSubmitted, TaskSubmitted: &TaskOutputDetails{TaskDetails: of, Output: submitted.text}})
	if err == nil {
		var ended Execution
		if ended, err = e.Wait(ctx, child.ARN); err == nil {
			return syncResult(ended)
		}
	}
	switch {
	case e.base.Err() != nil:
		return nil, ErrClosed
	case v.ctx.Err() == nil && ctx.Err() == nil && !errors.Is(err, errHistoryFull):
		// Waiting for the child execution failed because the store is unavailable. Leave the child running, so that a retry of this task can
		// wait for it again.
		return nil, v.serviceFailure(err)
	}
	if _, stopErr := e.Stop(e.base, child.ARN, "", ""); stopErr != nil && v.ctx.Err() == nil {
		return nil, v.serviceFailure(stopErr)
	}
	switch {
	case v.ctx.Err() != nil:
		return nil, context.Cause(v.ctx)
	case ctx.Err() == nil:
		return nil, err
	}
	return nil, errTimedOut
}

// syncResult builds the result of startExecution.sync:2, which is the DescribeExecution response with the input and output as JSON instead
// of strings. If the execution did not succeed, it returns a failure with that response as its cause.
func syncResult(x Execution) (any, error) {
	d := map[string]any{
		"ExecutionArn": x.ARN, "StateMachineArn": x.Machine, "Name": x.Name, "Status": string(x.Status),
		"StartDate": integer(x.StartedAt.UnixMilli()), "StopDate": integer(x.StoppedAt.UnixMilli()),
		"Input": string(x.Input), "InputDetails": map[string]any{"Included": true},
	}
	if x.Status != StatusSucceeded {
		if x.Error != "" {
			d["Error"] = x.Error
		}
		if x.Cause != "" {
			d["Cause"] = x.Cause
		}
		cause, err := encode(d)
		if err != nil {
			return nil, err
		}
		return nil, &failure{name: errTaskFailed, cause: cause}
	}
	input, err := decode(x.Input)
	if err != nil {
		return nil, err
	}
	output, err := decode(x.Output)
	if err != nil {
		return nil, err
	}
	d["Input"] = input
	d["Output"] = output
	d["OutputDetails"] = map[string]any{"Included": true}
	return d, nil
}
