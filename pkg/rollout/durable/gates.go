package durable

import (
	"context"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

const (
	// shortWait is the longest wait that is done with a plain timer. A longer wait uses a task token, so that cancelling the rollout can
	// end it early.
	shortWait = 10 * time.Second
	// expired is the result of an approval request that has timed out.
	expired = eventlog.RequestExpired
	// overtaken is the result of an approval request whose step a newer rollout has overtaken.
	overtaken = codes.Superseded
)

// remaining returns how much of the duration "of" is left. The time counts from the start of the call that the rollout's Starlark program
// is currently waiting for.
func (t *turn) remaining(of time.Duration) time.Duration {
	return t.j.Pending.Since.Add(of).Sub(t.now())
}

// sleep executes a sleep call from the rollout's program. It returns a *step that tells the state machine to wait, or nil once the time
// has elapsed.
func (t *turn) sleep(c rollout.Call) error {
	var seconds float64
	if err := c.Argument("seconds", &seconds); err != nil {
		return err
	}
	d := time.Duration(seconds * float64(time.Second))
	if wait := t.wait(d, d); wait != nil {
		return wait
	}
	return nil
}

// wait returns a *step that tells the state machine to wait, or nil if the wait is over. length is the total time to wait, measured from
// the start of the Starlark program's current call. One step waits no longer than atMost, so a long wait can take several steps. Both
// durations are shortened if AWS is simulated.
func (t *turn) wait(length, atMost time.Duration) *step {
	wall := clock.Wall(t.Runs.Clock)
	switch left := min(t.remaining(wall(length)), wall(atMost)); {
	case wall(length) <= 0 || t.remaining(wall(length)) <= 0:
		return nil
	case left > shortWait:
		return pause(kindPark, left)
	default:
		return pause(kindWait, time.Duration(float64(length)*float64(left)/float64(wall(length))))
	}
}

// planAndRequestApproval handles a call in which the rollout's Starlark program requests an approval. It first plans the deploy and destroy
// steps that wait for the approval, so that the approver can see their changes.
func (t *turn) planAndRequestApproval(ctx context.Context, c rollout.Call) error {
	e, err := c.Event()
	if err != nil {
		return spec.Failf("program_failed", "%s: %v", c.At, err)
	}
	if err := t.planCoveredSteps(ctx, e.Data); err != nil {
		return err
	}
	t.requestApproval(e.Data)
	return nil
}

func (t *turn) requestApproval(request rollout.Data) {
	now := t.now()
	t.emit(eventlog.Event{Type: rollout.ApprovalRequested, Data: request, Time: now, Until: now.Add(time.Duration(t.order.ApprovalTimeout) * time.Second)})
}

// approvalDeadline returns the expiry time of an approval request. The reply argument identifies the request. The time is computed from the
// approval timeout, because events written by release 0.2.0 don't record it.
func approvalDeadline(o *spec.Order, j *replayLog, reply string) time.Time {
	request := j.Events[slices.IndexFunc(j.Events, func(e eventlog.Event) bool { return e.Type == rollout.ApprovalRequested && e.Data.Reply == reply })]
	return request.Time.Add(time.Duration(o.ApprovalTimeout) * time.Second)
}

// decision returns the decision on the open approval request. If the request has timed out, the decision's Result is "expired". If there
// is no decision yet, the error is a *step that tells the state machine to wait for one. If the step is overtaken, the error is a
// *spec.Failure.
func (t *turn) decision(ctx context.Context) (*spec.Decision, error) {
	request := *t.summary.Approval
	key := decisionKey(t.order.ID, request.Reply)
	d, _, err := read[spec.Decision](ctx, t.Engine, key)
	if err == nil && d == nil {
		d, err = t.freshness().decideIfOvertaken(ctx, &request)
	}
	if err == nil && d == nil {
		if left := approvalDeadline(t.order, t.j, request.Reply).Sub(t.now()); left > 0 {
			return nil, pause(kindPark, left)
		}
		// Record the expiry only if no decision exists yet. If an approver decides at the same moment, either that decision is stored first
		// and counts, or it is rejected as too late.
		d, err = write(ctx, t.Engine, key, &spec.Decision{Reply: request.Reply, Result: expired}, "")
	}
	if err != nil {
		return nil, err
	}
	t.emit(eventlog.Event{Type: eventlog.ApprovalDecided, Data: request, Result: d.Result, By: d.Name, Message: d.Comment})
	if d.Result == overtaken {
		return nil, spec.Failf(codes.Superseded, "the newer %s has overtaken the step while it waited for its approval", d.Name)
	}
	return d, nil
}

// approval handles the call with which the rollout's program waits for an approver's decision. It returns nil if the approval request has
// expired.
func (t *turn) approval(ctx context.Context) (any, error) {
	request := *t.summary.Approval
	d, err := t.decision(ctx)
	if err != nil || d.Result == expired {
		return nil, err
	}
	if err := t.checkConfirmed(ctx, request, d); err != nil {
		return nil, err
	}
	return map[string]any{"position": request.Position, "result": d.Result, "actor": map[string]any{"name": d.Name, "id": d.ID}}, nil
}
