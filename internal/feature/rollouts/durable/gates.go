package durable

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/policy"
	"github.com/slipway-cdk/slipway/internal/feature/rollouts/spec"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

const (
	// shortWait is the longest wait that a cancellation does not interrupt.
	shortWait = 10 * time.Second
	// policyTime is the timeout of one attempt to evaluate all policies.
	policyTime = time.Minute
	// expired is the result of an approval request that has timed out.
	expired = "expired"
)

// left returns how much of a duration remains, counted from the start of the pending call.
func (t *turn) left(of time.Duration) time.Duration { return t.j.Pending.Since.Add(of).Sub(t.now()) }

// sleep executes a sleep call. It returns a *step that waits, or nil once the time has elapsed.
func (t *turn) sleep(c rollout.Call) error {
	var seconds float64
	if err := c.Argument("seconds", &seconds); err != nil {
		return err
	}
	d := clock.Wall(t.Runs.Clock)(time.Duration(seconds * float64(time.Second)))
	switch left := t.left(d); {
	case d <= 0 || left <= 0:
		return nil
	case left > shortWait:
		return pause(kindPark, left)
	default:
		return pause(kindWait, time.Duration(seconds*float64(time.Second)*float64(left)/float64(d)))
	}
}

// approval returns the decision on the open approval request, or nil if the request has expired. Until then, its error is a *step that
// parks the execution.
func (t *turn) approval(ctx context.Context) (any, error) {
	request := *t.summary.Approval
	key := decisionKey(t.order.ID, request.Reply)
	d, _, err := read[spec.Decision](ctx, t.Engine, key)
	if err == nil && d == nil {
		if left := t.left(time.Duration(t.order.ApprovalTimeout) * time.Second); left > 0 {
			return nil, pause(kindPark, left)
		}
		// The write is conditional, so a concurrent decision either wins or is rejected as too late.
		d, err = write(ctx, t.Engine, key, &spec.Decision{Reply: request.Reply, Result: expired}, "")
	}
	if err != nil {
		return nil, err
	}
	t.emit(eventlog.Event{Type: eventlog.ApprovalDecided, Data: request, Result: d.Result, By: d.Name, Message: d.Comment})
	if d.Result == expired {
		return nil, nil
	}
	return map[string]any{"position": request.Position, "result": d.Result, "actor": map[string]any{"name": d.Name, "id": d.ID}}, nil
}

// evaluate evaluates all policies and returns the strictest verdict. A policy function that fails is retried until the policy timeout. A
// policy that gives no verdict blocks the rollout.
func (t *turn) evaluate(ctx context.Context, c rollout.Call) (any, error) {
	in := policy.Input{VersionSet: t.order.VersionSet, Caller: t.order.Caller, Time: t.now().Format(time.RFC3339)}
	boundary, _ := c.Input["context"].(string)
	if err := errors.Join(c.Argument("trigger", &in.Trigger), c.Argument("resource", &in.Resource), format.Unmarshal([]byte(boundary), &in)); err != nil {
		return nil, err
	}
	input, err := format.Marshal(in)
	if err != nil {
		return nil, err
	}
	policyCtx, cancel := context.WithTimeout(ctx, policyTime)
	defer cancel()
	decided := eventlog.Event{
		Type: eventlog.PolicyDecided, Trigger: in.Trigger,
		Data: rollout.Data{Stage: in.Environment.Tier, Resource: in.Resource, DecisionID: fmt.Sprintf("%s-%d", t.order.ID, c.Seq)},
	}
	for _, p := range t.order.Policies {
		answer, err := t.evalPolicy(policyCtx, p, input)
		verdict, reason := policy.Verdict(answer)
		switch left := t.left(time.Duration(t.order.PolicyTimeout) * time.Second); {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err != nil && p.Language == "" && left > 0:
			return nil, pause(kindPark, min(left, pollInterval))
		case err != nil:
			verdict, reason = policy.Unknown, err.Error()
		}
		if policy.Stricter(verdict, decided.Result) {
			decided.Result, decided.By, decided.Message = verdict, p.Name, reason
		}
	}
	t.emit(decided)
	return map[string]any{"verdict": decided.Result, "decision_id": decided.Data.DecisionID}, nil
}

func (t *turn) evalPolicy(ctx context.Context, p spec.Policy, input []byte) (any, error) {
	if p.Language != "" {
		return policy.Evaluate(ctx, p, input)
	}
	f, err := t.Site.Function(ctx, t.order, spec.Function{ARN: p.Name})
	if err != nil {
		return nil, err
	}
	return output(f(ctx, input))
}
