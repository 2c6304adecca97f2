package durable

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// policyTime is the timeout of one attempt to evaluate all policies.
const policyTime = time.Minute

// evaluate evaluates all policies for each account and region that a stage or a step uses, and returns the strictest verdict. A policy
// function that fails is retried until the policy timeout. A policy that gives no verdict blocks the rollout.
func (t *turn) evaluate(ctx context.Context, c rollout.Call) (any, error) {
	in := policyInput{VersionSet: t.order.VersionSet, Caller: t.order.Caller, Time: t.now().Format(time.RFC3339)}
	boundary, _ := c.Input["context"].(string)
	if err := errors.Join(c.Argument("trigger", &in.Trigger), c.Argument("resource", &in.Resource), format.Unmarshal([]byte(boundary), &in)); err != nil {
		return nil, err
	}
	policyCtx, cancel := context.WithTimeout(ctx, policyTime)
	defer cancel()
	decided := eventlog.Event{
		Type: eventlog.PolicyDecided, Trigger: in.Trigger,
		Data: rollout.Data{Stage: in.Environment.Tier, Resource: in.Resource, DecisionID: fmt.Sprintf("%s-%d", t.order.ID, c.Seq)},
	}
	for _, located := range policyInputs(t.order, in) {
		input, err := format.Marshal(located)
		if err != nil {
			return nil, err
		}
		for _, p := range t.order.Policies {
			response, err := t.evalPolicy(policyCtx, p, input)
			verdict, reason := parseVerdict(response)
			switch left := t.remaining(time.Duration(t.order.PolicyTimeout) * time.Second); {
			case ctx.Err() != nil:
				return nil, ctx.Err()
			case err != nil && p.Language == "" && left > 0:
				return nil, pause(kindPark, min(left, pollInterval))
			case err != nil:
				verdict = verdictUnknown
				reason = err.Error()
			}
			if isStricter(verdict, decided.Result) {
				decided.Result = verdict
				decided.By = p.Name
				decided.Message = reason
				decided.Data.Environment = located.Environment.Name
			}
		}
	}
	t.emit(decided)
	return map[string]any{"verdict": decided.Result, "decision_id": decided.Data.DecisionID}, nil
}

// policyInputs returns one policy input for each account and region of the stage or step that in.Resource names. If no account and region
// are known, the result is a single input.
func policyInputs(o *spec.Order, in policyInput) []policyInput {
	var position []int
	for _, index := range strings.Split(in.Resource, "/steps/")[1:] {
		n, _ := strconv.Atoi(index) // Slipway generated this path, so the index is a number.
		position = append(position, n)
	}
	if len(position) == 0 {
		return []policyInput{in}
	}
	for _, s := range o.Steps() {
		if slices.Equal(s.Position, position) {
			in.StepType = s.Type
		}
	}
	var inputs []policyInput
	for _, l := range o.Locations(position) {
		located := in
		located.Environment = policyEnvironment{Tier: cmp.Or(in.Environment.Tier, l.Environment), Name: l.Environment, Account: l.Account, Region: l.Region}
		inputs = append(inputs, located)
	}
	if inputs == nil {
		return []policyInput{in}
	}
	return inputs
}

func (t *turn) evalPolicy(ctx context.Context, p spec.Policy, input []byte) (any, error) {
	if p.Language != "" {
		return runPolicy(ctx, p, input)
	}
	f, err := t.Site.Function(ctx, t.order, spec.Function{ARN: p.Name})
	if err != nil {
		return nil, err
	}
	return output(f(ctx, input))
}
