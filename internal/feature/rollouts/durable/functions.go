package durable

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/invoke"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/order"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/input"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// callTime is how long a function may take, and leaseTime how long its caller has to record the answer as well.
	callTime  = 5 * time.Minute
	leaseTime = callTime + time.Minute
)

// function answers gl_run, and get_object by the function of that name. The failure of a built-in function is its answer; that of
// another one ends the rollout, as the contract has it.
func (t *turn) function(ctx context.Context, c rollout.Call) (any, error) {
	name, inputs := fmt.Sprint(c.Input["function"]), c.Input["inputs"]
	if c.Kind == rollout.KindObject {
		name, inputs = "get_object", c.Input
	}
	if !strings.HasPrefix(name, builtin.Prefix) {
		f, err := builtin.Declared(t.order, name)
		if err != nil {
			return nil, err
		}
		return t.call(ctx, f, inputs, output)
	}
	call := builtin.Call{Function: name}
	if err := c.Argument("inputs", &call.Inputs); err != nil {
		return nil, order.Failf("program_failed", "%s: the inputs of %s: %v", c.At, name, err)
	}
	answer, err := t.builtin(ctx, call)
	if failed, ok := errors.AsType[*order.Failure](err); ok {
		return map[string]any{"failure": failed}, nil
	}
	return answer, err
}

// calling reports whether somebody may be in the middle of the call of a function.
func (t *turn) calling(ctx context.Context) bool {
	p := t.j.Pending
	return p != nil && p.Lease != nil && t.now().Before(p.Lease.Until) && t.Runs.Executions.HolderAlive(ctx, p.Lease.Holder)
}

// call calls a function, never twice unless it is repeatable. read makes the answer of what it returns.
func (t *turn) call(ctx context.Context, f order.Function, inputs any, read func([]byte, error) (any, error)) (any, error) {
	if t.j.Pending.Lease != nil && !f.Repeatable {
		return nil, order.Failf("outcome_unknown", "the rollout was interrupted while it called %s, which is not repeatable: check what that call did", f)
	}
	do, err := t.Site.Function(ctx, t.order, f)
	if err != nil {
		return nil, described("not_allowed", err)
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
	answer, err := read(do(calling, payload))
	switch {
	case err == nil:
		return answer, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case calling.Err() != nil:
		return nil, order.Failf("function_failed", "%s did not respond within %s", f, callTime)
	}
	return nil, order.Failf("function_failed", "%s has failed: %v", f, err)
}

// output reads what a function has answered. Nothing is an empty object.
func output(body []byte, err error) (answer any, _ error) {
	switch {
	case err != nil:
		return nil, err
	case len(body) > invoke.MaxOutput:
		return nil, fmt.Errorf("its response is larger than %d KiB", invoke.MaxOutput>>10)
	case len(bytes.TrimSpace(body)) == 0:
		return map[string]any{}, nil
	}
	if body, err = input.JSON(body); err != nil || format.Unmarshal(body, &answer) != nil {
		return nil, errors.New("its response is not valid JSON")
	}
	return answer, nil
}
