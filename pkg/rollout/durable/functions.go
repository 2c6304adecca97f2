package durable

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// callTime is the timeout of a function call.
	callTime = 5 * time.Minute
	// leaseTime is how long other processes assume that a function call is still in progress after it has begun. It is a minute longer than
	// the call's timeout, so that the calling process has time to store the result.
	leaseTime = callTime + time.Minute
)

// function executes a call from the rollout's Starlark program to external code. The program has two ways to make one: gl_run invokes a
// function by name, and get_object invokes the function named "get_object".
//
// If one of Slipway's built-in functions fails, the program receives the failure as the call's result. The check of the steps is an
// exception, because it fails only if the rollout is stopped. If any other function fails, the rollout ends, as the contract for drivers
// (the Starlark modules that implement steps) requires.
func (t *turn) function(ctx context.Context, c rollout.Call) (any, error) {
	name := fmt.Sprint(c.Input["function"])
	inputs := c.Input["inputs"]
	if c.Kind == rollout.KindObject {
		name = "get_object"
		inputs = c.Input
	}
	if !strings.HasPrefix(name, builtinPrefix) {
		f, err := declaredFunction(t.order, name)
		if err != nil {
			return nil, err
		}
		return t.call(ctx, f, inputs, output)
	}
	call := builtinCall{Function: name}
	if err := c.Argument("inputs", &call.Inputs); err != nil {
		return nil, spec.Failf("program_failed", "%s: the inputs of %s: %v", c.At, name, err)
	}
	result, err := t.builtin(ctx, call)
	if failed, ok := errors.AsType[*spec.Failure](err); ok && name != builtinCheck {
		t.keepAdvice(failed)
		return map[string]any{"failure": failed}, nil
	}
	return result, err
}

// callInProgress reports whether another process may still be waiting for external code that this rollout has called. That process has
// stored a lease with its ID and a deadline. The result is true if the deadline has not passed and the process is alive.
func (t *turn) callInProgress(ctx context.Context) bool {
	p := t.j.Pending
	return p != nil && p.Lease != nil && t.now().Before(p.Lease.Until) && t.Runs.Executions.HolderAlive(ctx, p.Lease.Holder)
}

// call invokes a function. It first stores a lease, which records that the call has begun. If it finds the lease of an interrupted call, it
// fails instead of invoking the function twice, unless the function is marked Repeatable (idempotent). The read callback converts the
// function's output to the result of the call.
func (t *turn) call(ctx context.Context, f spec.Function, inputs any, read func([]byte, error) (any, error)) (any, error) {
	if t.j.Pending.Lease != nil && !f.Repeatable {
		return nil, spec.Failf("outcome_unknown", "the rollout was interrupted while it called %s, which is not repeatable: check what that call did", f)
	}
	do, err := t.Site.Function(ctx, t.order, f)
	if err != nil {
		err = asFailure(codes.NotAllowed, err)
		t.noteDeniedCall("", err)
		return nil, err
	}
	payload, err := format.Marshal(inputs)
	if err != nil {
		return nil, err
	}
	calling, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	t.j.Pending.Lease = &runlog.Lease{Holder: t.Runs.Holder, Until: t.now().Add(leaseTime)}
	if err := errors.Join(t.j.Save(ctx), calling.Err()); err != nil {
		return nil, err
	}
	result, err := read(do(calling, payload))
	switch {
	case err == nil:
		return result, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case calling.Err() != nil:
		return nil, spec.Failf("function_failed", "%s did not respond within %s", f, callTime)
	}
	return nil, spec.Failf("function_failed", "%s has failed: %v", f, err)
}

// output parses a function's response as JSON. An empty response counts as an empty object.
func output(body []byte, err error) (result any, _ error) {
	switch {
	case err != nil:
		return nil, err
	case len(body) > maxFunctionOutput:
		return nil, fmt.Errorf("its response is larger than %d KiB", maxFunctionOutput>>10)
	case len(bytes.TrimSpace(body)) == 0:
		return map[string]any{}, nil
	}
	if body, err = input.JSON(body); err != nil || format.Unmarshal(body, &result) != nil {
		return nil, errors.New("its response is not valid JSON")
	}
	return result, nil
}

func isBuiltin(c rollout.Call) bool {
	name, _ := c.Input["function"].(string)

	return c.Kind == rollout.KindFunction && strings.HasPrefix(name, builtinPrefix)
}
