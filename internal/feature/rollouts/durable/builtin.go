package durable

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/builtin"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// builtin executes a call to a built-in function.
func (t *turn) builtin(ctx context.Context, c builtin.Call) (any, error) {
	switch c.Function {
	case builtin.Check:
		return builtin.Checked(c.Inputs.Calls, func(c builtin.Call) error {
			_, err := t.allowed(ctx, c)
			return err
		})
	case builtin.Services:
		services := []string{}
		for _, target := range t.order.Targets() {
			if target.Environment == c.Inputs.Environment {
				services = append(services, target.Service)
			}
		}
		return map[string]any{"services": services}, nil
	case builtin.Smoke, builtin.Probe:
		return struct{}{}, t.test(ctx, c)
	}
	return t.work(ctx, c)
}

// allowed returns the access that a call requires, or an error if the rollout doesn't have it. The spec's own functions are not checked
// here, because Begin has checked them.
func (t *turn) allowed(ctx context.Context, c builtin.Call) (builtin.Need, error) {
	need, err := c.Need(t.order)
	switch {
	case err != nil:
	case need.Origin != "":
		err = t.Site.MayReach(ctx, t.order, need.Origin)
	case need.Work != nil:
		if err = t.Site.MayWork(ctx, t.order, *need.Work); err == nil {
			_, err = t.outputs(ctx, need.Work.Place)
		}
	}
	return need, asFailure("not_allowed", err)
}

// outputs returns the outputs of a stack, or nil if the stack is not deployed.
func (t *turn) outputs(ctx context.Context, at runlog.StackRef) (map[string]any, error) {
	files, err := stackstate.New(t.Runs.States, t.Runs.Log).Find(ctx, at)
	if err != nil {
		return nil, err
	}
	rec, _, _, err := files.LoadLenient(ctx)
	if state.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, unreadable(err)
	}
	return rec.Outputs, nil
}

// unreadable converts a permanent error in reading a stack's state to a *spec.Failure. Other errors are returned unchanged.
func unreadable(err error) error {
	if _, newer := errors.AsType[*state.VersionError](err); newer || state.IsDamaged(err) {
		return spec.Failf("record_unreadable", "%v", err)
	}
	return err
}

// test runs a smoke test, or one attempt of a probe.
func (t *turn) test(ctx context.Context, c builtin.Call) error {
	need, err := t.allowed(ctx, c)
	if err != nil {
		return err
	}
	in := c.Inputs
	if need.Work != nil {
		outputs, err := t.outputs(ctx, need.Work.Place)
		if err != nil {
			return err
		}
		value, ok := outputs[in.Output].(string)
		if !ok {
			return spec.Failf("output_not_found", "%s in %s has no output %s", in.Service, in.Environment, in.Output)
		}
		if t.Simulated {
			t.warn("the output %s of %s is there and was not tested: the simulated AWS runs no code", in.Output, in.Service)
			return nil
		}
		in.URL, need.Function = value, &spec.Function{ARN: value}
	}
	if c.Function == builtin.Probe {
		return t.probe(ctx, in)
	}
	payload := map[string]any{}
	maps.Copy(payload, in.Payload)
	need.Function.Repeatable = need.Function.Repeatable || in.Repeatable
	_, err = t.call(ctx, *need.Function, payload, func(_ []byte, err error) (any, error) { return nil, err }) // the output is ignored
	return err
}

func (t *turn) probe(ctx context.Context, in builtin.Inputs) error {
	address, origin, err := in.Address(in.URL)
	if err == nil {
		err = t.Site.MayReach(ctx, t.order, origin)
	}
	if err != nil {
		return asFailure("not_allowed", err)
	}
	status, body, err := t.Web.Do(ctx, http.MethodGet, address, http.Header{}, nil)
	switch want := cmp.Or(in.Status, http.StatusOK); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return spec.Failf("probe_failed", "%s does not respond: %v", origin, err)
	case status != want:
		return spec.Failf("probe_failed", "%s responds with status %d, and %d is expected", origin, status, want)
	case !bytes.Contains(body, []byte(in.Contains)):
		return spec.Failf("probe_failed", "the response of %s does not contain %q", origin, in.Contains)
	}
	return nil
}
