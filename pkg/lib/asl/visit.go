package asl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"
)

// dataLimit is the maximum size, in bytes of UTF-8, of a state's input or output and of a task's result
// (https://docs.aws.amazon.com/step-functions/latest/dg/service-quotas.html).
const dataLimit = 262144

// visit is one pass of an execution through a state, from entry to exit.
type visit struct {
	run     *run
	ctx     context.Context // cancelled when the execution or the enclosing Map iteration ends
	state   *state
	raw     doc // the state's input, before InputPath
	item    *item
	entered int64 // the ID of the StateEntered event
	since   time.Time
	last    int64 // last is the ID of the history event that the next event will name as its previousEventId.
	// timeout is the timeout of a task's current attempt, or 0 if it has none.
	timeout time.Duration
	// token is the task token of the current attempt, or "" if the task does not wait for a callback.
	token string
	// retries counts the state's retries so far.
	retries int64
}

// enter runs the state. It returns the state's output and the name of the next state. The name is "" after a terminal state.
func (v *visit) enter() (doc, string, error) {
	if entering := v.run.e.Entering; entering != nil {
		entering(v.ctx, v.run.record.Name, v.state.name, string(v.state.kind))
	}
	if v.ctx.Err() != nil {
		return doc{}, "", context.Cause(v.ctx)
	}
	v.since = v.run.e.Clock.Now()
	err := v.add(Event{
		Type:         EventType(v.state.kind + "StateEntered"),
		StateEntered: &StateEnteredDetails{Name: v.state.name, Input: v.raw.text},
	})
	if err != nil {
		return doc{}, "", err
	}
	v.entered = v.last
	var out doc
	next := v.state.next
	switch v.state.kind {
	case kindTask:
		out, next, err = v.withRetryAndCatch(v.task)
	case kindMap:
		out, next, err = v.withRetryAndCatch(v.mapItems)
	case kindChoice:
		out, next, err = v.choose()
	case kindWait:
		out, err = v.wait()
	case kindPass:
		out, err = v.pass()
	case kindSucceed:
		out, err = v.succeed()
	default:
		err = v.fail()
	}
	if err != nil {
		return doc{}, "", v.aborted(err)
	}
	err = v.add(Event{
		Type:        EventType(v.state.kind + "StateExited"),
		StateExited: &StateExitedDetails{Name: v.state.name, Output: out.text},
	})
	return out, next, err
}

// aborted adds an event such as TaskStateAborted to the history, if err says that another iteration of the enclosing Map state has failed.
// It passes err on to the caller.
func (v *visit) aborted(err error) error {
	if errors.Is(err, errSibling) && v.run.ctx.Err() == nil {
		if e := v.add(Event{Type: EventType(v.state.kind + "StateAborted")}); e != nil {
			return e
		}
	}
	return err
}

// add appends an event to the execution history. Its previousEventId is v.last, which add then sets to the new event's ID.
func (v *visit) add(e Event) error {
	id, err := v.run.add(v.last, e)
	if err == nil {
		v.last = id
	}
	return err
}

// runtime returns a States.Runtime failure, which Step Functions raises when it can't process an execution. This failure can't be caught.
func (v *visit) runtime(format string, args ...any) *failure {
	return &failure{name: errRuntime, cause: fmt.Sprintf("An error occurred while executing the state '%s' (entered at the event id #%d). ", v.state.name, v.entered) + fmt.Sprintf(format, args...)}
}

// context builds the Step Functions context object, which a JSONPath reads through $$. It is not a Go context.
func (v *visit) context() any {
	x := v.run.record
	c := map[string]any{
		"Execution":    map[string]any{"Id": x.ARN, "Name": x.Name, "Input": v.run.input.value, "StartTime": timestamp(x.StartedAt)},
		"State":        map[string]any{"Name": v.state.name, "EnteredTime": timestamp(v.since), "RetryCount": integer(v.retries)},
		"StateMachine": map[string]any{"Id": x.Machine, "Name": v.run.arn.machine},
	}
	if v.token != "" {
		c["Task"] = map[string]any{"Token": v.token}
	}
	if v.item != nil {
		c["Map"] = map[string]any{"Item": map[string]any{"Index": integer(int64(v.item.index)), "Value": v.item.value}}
	}
	return c
}

func timestamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z07:00") }

func integer(n int64) json.Number { return json.Number(fmt.Sprint(n)) }

// filter applies InputPath or OutputPath to data.
func (v *visit) filter(p *path, data any) (any, error) {
	if p == nil {
		return map[string]any{}, nil
	}
	found, ok := lookup(*p, data, v.context)
	if !ok {
		if p.context {
			data = v.context()
		}
		return nil, v.runtime("Invalid path '%s' : %s", p.text, p.missing(data))
	}
	return found, nil
}

// effective returns the state's effective input, which is the input after InputPath and Parameters are applied.
func (v *visit) effective() (any, error) {
	data, err := v.filter(v.state.inputPath, v.raw.value)
	if err != nil {
		return nil, err
	}
	return v.fill(v.state.parameters, data)
}

// fill evaluates a field such as Parameters or ResultSelector against data. If t is nil, meaning that the field is absent, it returns data
// unchanged.
func (v *visit) fill(t *template, data any) (any, error) {
	if t == nil {
		return data, nil
	}
	filled, err := t.fill(data, v.context)
	if missing, ok := errors.AsType[*missingError](err); ok {
		// Step Functions reports this error as States.Runtime, although its guide lists States.ParameterPathFailure.
		return nil, v.runtime("%s", missing.Error())
	}
	return filled, err
}

// result converts the state's result to its output by applying ResultSelector, ResultPath and OutputPath.
func (v *visit) result(result any) (doc, error) {
	result, err := v.fill(v.state.resultSelector, result)
	if err != nil {
		return doc{}, err
	}
	out, err := v.put(v.state.resultPath, result)
	if err != nil {
		return doc{}, err
	}
	return v.output(out)
}

// put inserts a result or an error into the state's raw input, at the location given by a ResultPath.
func (v *visit) put(p *path, result any) (any, error) {
	if p == nil {
		return v.raw.value, nil
	}
	out, err := p.set(v.raw.value, result)
	if err != nil {
		return nil, &failure{errConflict, err.Error(), v.last}
	}
	return out, nil
}

// output applies the state's OutputPath to data, and encodes the result. It fails if the result exceeds the limit of 256 KiB.
func (v *visit) output(data any) (doc, error) {
	data, err := v.filter(v.state.outputPath, data)
	if err != nil {
		return doc{}, err
	}
	return v.encodeResult(data, v.state.name)
}

// encodeResult encodes the result of a state or task. It returns States.DataLimitExceeded if the result is too large.
func (v *visit) encodeResult(result any, of string) (doc, error) {
	return v.encodeWithinLimit(result, "The state/task '"+of+"' returned a result")
}

// encodeWithinLimit encodes data as JSON, and returns the error States.DataLimitExceeded if it is too large. origin is a phrase that says
// where the data came from. The error message begins with it.
func (v *visit) encodeWithinLimit(data any, origin string) (doc, error) {
	d, err := newDoc(data)
	if err != nil {
		return doc{}, err
	}
	if len(d.text) > dataLimit {
		return doc{}, &failure{errDataLimit, origin + " with a size exceeding the maximum number of bytes service limit.", v.last}
	}
	return d, nil
}

// withRetryAndCatch calls work, and applies the state's Retry and Catch rules if work fails. It returns the state's output and the name of
// the next state.
func (v *visit) withRetryAndCatch(work func() (doc, error)) (doc, string, error) {
	tried := make([]int, len(v.state.retriers))
	for {
		out, err := work()
		if err == nil {
			return out, v.state.next, nil
		}
		var f *failure
		if !errors.As(err, &f) {
			return doc{}, "", err
		}
		if delay, again := v.retry(f, tried); again {
			if err := v.sleep(delay); err != nil {
				return doc{}, "", err
			}
			v.retries++
			continue
		}
		return v.catch(f)
	}
}

// retry reports whether to retry after a failure, and returns the delay. tried[i] counts the retries made so far under rule i of the
// state's Retry list.
func (v *visit) retry(f *failure, tried []int) (time.Duration, bool) {
	for i, r := range v.state.retriers {
		if !f.matches(r.errors) {
			continue
		}
		if tried[i] >= r.maxAttempts {
			return 0, false
		}
		delay := r.delay(tried[i])
		tried[i]++
		if r.fullJitter {
			delay = v.run.e.jitter(delay)
		}
		return delay, true
	}
	return 0, false
}

// delay returns how long this Retry rule waits before the next attempt, given that it has already retried n times. The result is rounded
// down to whole seconds, and does not include jitter.
func (r retrier) delay(n int) time.Duration {
	seconds := r.interval.Seconds() * math.Pow(r.backoff, float64(n))
	limit := time.Duration(maxRetryDelay) * time.Second
	if r.maxDelay > 0 {
		limit = r.maxDelay
	}
	if seconds >= limit.Seconds() {
		return limit
	}
	return time.Duration(seconds) * time.Second
}

func (v *visit) catch(f *failure) (doc, string, error) {
	for _, c := range v.state.catchers {
		if !f.matches(c.errors) {
			continue
		}
		out, err := v.put(c.resultPath, map[string]any{"Error": f.name, "Cause": f.cause})
		if err != nil {
			return doc{}, "", err
		}
		d, err := v.encodeResult(out, v.state.name)
		return d, c.next, err
	}
	return doc{}, "", f
}

// sleepUntilWoken is like sleep, but returns early if Executor.Wake is called.
func (v *visit) sleepUntilWoken(d time.Duration) error {
	ctx, wake := context.WithCancel(v.ctx)
	defer wake()
	go func() {
		select {
		case <-v.run.woken:
			wake()
		case <-ctx.Done():
		}
	}()
	if err := v.run.e.Clock.Sleep(ctx, d); err != nil && v.ctx.Err() != nil {
		return context.Cause(v.ctx)
	}
	return nil
}

// sleep waits for d on the executor's clock. If v.ctx is cancelled first, it returns the cause of the cancellation.
func (v *visit) sleep(d time.Duration) error {
	if err := v.run.e.Clock.Sleep(v.ctx, d); err != nil {
		return context.Cause(v.ctx)
	}
	return nil
}
