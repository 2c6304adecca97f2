package durable

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// builtin executes a call to a built-in function.
func (t *turn) builtin(ctx context.Context, c builtinCall) (any, error) {
	switch c.Function {
	case builtinCheck:
		return t.check(ctx, c.Inputs.Calls)
	case builtinServices:
		services := []string{}
		for _, target := range t.order.Targets() {
			if target.Environment == c.Inputs.Environment && (!target.Stack.Removed || slices.Contains(c.Inputs.Services, target.Service)) {
				services = append(services, target.Service)
			}
		}
		return map[string]any{"services": services}, nil
	case builtinSmoke, builtinProbe:
		return struct{}{}, t.test(ctx, c)
	case builtinBake:
		return struct{}{}, t.bake(ctx, c)
	case builtinDeployAll:
		return t.deployAll(ctx, c)
	}
	return t.work(ctx, c)
}

// allowed checks that the rollout has the permissions for a call to a built-in function, and returns what the call needs. It does not check
// the functions that the user gave the rollout with --function, because Begin has already checked them.
func (t *turn) allowed(ctx context.Context, c builtinCall) (callNeed, error) {
	need, err := c.Need(t.order)
	if err == nil && need.Origin != "" {
		err = asFailure(codes.NotAllowed, t.Site.MayReach(ctx, t.order, need.Origin))
		t.noteDeniedCall(c.Inputs.Environment, err)
	}
	if err == nil && need.Work != nil && (c.Function == builtinSmoke || c.Function == builtinProbe) {
		err = asFailure(codes.NotAllowed, t.Site.MayTest(ctx, t.order, c.Function == builtinProbe))
		t.noteDeniedCall(c.Inputs.Environment, err)
	}
	for _, w := range need.Work {
		if err == nil {
			err = t.checkWorkAllowed(ctx, w)
			t.noteDeniedWork(w, err)
		}
		if err == nil && c.Function != builtinBake {
			_, err = parallel.Map(w.Targets, func(target spec.Target) (observed, error) { return t.observe(ctx, target.Place) })
		}
	}
	return need, err
}

func (t *turn) checkWorkAllowed(ctx context.Context, w Work) error {
	return asFailure(codes.NotAllowed, t.Site.MayWork(ctx, t.order, w))
}

// output returns an output of a deployed stack.
func (t *turn) output(ctx context.Context, target spec.Target, name string) (string, error) {
	now, err := t.observe(ctx, target.Place)
	if err != nil {
		return "", err
	}
	value, ok := cmp.Or(now.record, &state.Record{}).Outputs[name].(string)
	if !ok {
		return "", spec.Failf("output_not_found", "%s in %s has no output %s", target.Service, target.Environment, name)
	}
	return value, nil
}

// unreadable converts a permanent error in reading a stack's state to a *spec.Failure. Other errors are returned unchanged.
func unreadable(err error) error {
	if _, newer := errors.AsType[*state.VersionError](err); newer || state.IsDamaged(err) {
		return spec.Failf("record_unreadable", "%v", err)
	}
	return asFailure("record_unreadable", err)
}

// test executes a call to the built-in function Smoke, which invokes a function, or to Probe, which makes one HTTP request.
func (t *turn) test(ctx context.Context, c builtinCall) error {
	need, err := t.allowed(ctx, c)
	if err != nil {
		return err
	}
	if err := t.checkVersionUnchanged(ctx, need.Work); err != nil {
		return err
	}
	in := c.Inputs
	if need.Work != nil {
		value, err := t.output(ctx, need.Work[0].Targets[0], in.Output)
		if err != nil {
			return err
		}
		if t.Simulated {
			t.warn("the output %s of %s is there and was not tested: the simulated AWS runs no code", in.Output, in.Service)
			return nil
		}
		in.URL = value
		need.Function = &spec.Function{ARN: value}
	}
	if c.Function == builtinProbe {
		return t.probe(ctx, in)
	}
	payload := map[string]any{}
	maps.Copy(payload, in.Payload)
	need.Function.Repeatable = need.Function.Repeatable || in.Repeatable
	// Only an error makes a smoke test fail, so the function's response is ignored.
	_, err = t.call(ctx, *need.Function, payload, func(_ []byte, err error) (any, error) { return nil, err })
	return err
}

func (t *turn) probe(ctx context.Context, in builtinInputs) error {
	address, origin, err := in.Address(in.URL)
	if err == nil {
		err = t.Site.MayReach(ctx, t.order, origin)
	}
	if err != nil {
		err = asFailure(codes.NotAllowed, err)
		t.noteDeniedCall(in.Environment, err)
		return err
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
