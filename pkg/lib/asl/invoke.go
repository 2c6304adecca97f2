package asl

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// invoke runs a lambda:invoke task. The Lambda function runs in its own goroutine, and continues even if the state ends first.
func (v *visit) invoke(arguments map[string]any) (any, error) {
	function, err := v.text(arguments, "FunctionName")
	if err != nil {
		return nil, err
	}
	payload, err := encode(arguments["Payload"])
	if err != nil {
		return nil, err
	}
	e := v.run.e
	ctx, release := newDeadline(e.base, e.timers, v.timeout)
	responses := make(chan response, 1)
	e.work.Go(func() {
		defer release()
		a := invokeSafely(ctx, e.Functions, function, []byte(payload))
		a.late = ctx.Err() != nil
		responses <- a
	})
	var a response
	select {
	case <-v.ctx.Done():
		return nil, context.Cause(v.ctx)
	case a = <-responses:
	case <-ctx.Done():
		// ctx ends on a timeout, but it is also cancelled right after the function responds. The call is late only if there is no response.
		select {
		case a = <-responses:
		default:
			a.late = true
		}
	}
	if !a.late {
		return v.invokeResult(function, a)
	}
	if e.base.Err() != nil {
		return nil, ErrClosed
	}
	return nil, errTimedOut
}

// response is the result of a function invocation.
type response struct {
	payload []byte
	err     error
	// late is set if the task timed out, or the executor was closed, before the function returned.
	late bool
}

// invokeSafely invokes a function and converts a panic into a function error, as the Lambda runtime does.
func invokeSafely(ctx context.Context, f Functions, function string, payload []byte) (a response) {
	defer func() {
		if p := recover(); p != nil {
			a = response{err: &FunctionError{Type: typeName(p), Message: fmt.Sprint(p)}}
		}
	}()
	out, err := f.Invoke(ctx, function, payload)
	return response{payload: out, err: err}
}

// invokeResult converts a function's response to the result of lambda:invoke.
func (v *visit) invokeResult(function string, a response) (any, error) {
	if a.err != nil {
		return nil, functionFailure(function, a.err)
	}
	var payload any
	if len(a.payload) > 0 {
		var err error
		if payload, err = decode(a.payload); err != nil {
			return nil, &failure{name: errTaskFailed, cause: fmt.Sprintf("function %s has returned a response that is not JSON", function)}
		}
	}
	const version = "$LATEST"
	return v.addResponseMetadata(map[string]any{"ExecutedVersion": version, "Payload": payload, "StatusCode": json.Number("200")}, len(a.payload), map[string]string{
		"Content-Type": "application/json", "X-Amz-Executed-Version": version, "x-amzn-Remapped-Content-Length": "0", "X-Amzn-Trace-Id": v.traceID(),
	}), nil
}

// deadline is a context that times out on an injected clock. context.WithTimeout supports only the wall clock.
type deadline struct {
	parent context.Context
	at     time.Time // at is the time at which the context expires, or zero if it never does.
	done   chan struct{}

	mu  sync.Mutex
	err error
}

// newDeadline returns a context that ends with parent, or after d on the clock c. A d of 0 means no timeout. The caller must call the
// returned function, which cancels the context.
func newDeadline(parent context.Context, c clock.Clock, d time.Duration) (context.Context, func()) {
	x := &deadline{parent: parent, done: make(chan struct{})}
	unhook := context.AfterFunc(parent, func() { x.end(parent.Err()) })
	release := func() {
		unhook()
		x.end(context.Canceled)
	}
	if d > 0 {
		x.at = c.Now().Add(d)
		go func() {
			if c.Sleep(x, d) == nil {
				x.end(context.DeadlineExceeded)
			}
		}()
	}
	return x, release
}

func (x *deadline) end(err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.err == nil {
		x.err = err
		close(x.done)
	}
}

// Deadline implements context.Context.
func (x *deadline) Deadline() (time.Time, bool) { return x.at, !x.at.IsZero() }

// Done implements context.Context.
func (x *deadline) Done() <-chan struct{} { return x.done }

// Err implements context.Context.
func (x *deadline) Err() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.err
}

// Value implements context.Context.
func (x *deadline) Value(key any) any { return x.parent.Value(key) }
