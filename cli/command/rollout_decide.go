package command

import (
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// decideRollout approves or rejects the request that a rollout waits at.
func decideRollout(ctx context.Context, b *backend, r *views.RolloutDocument, d spec.Decision, yes bool) error {
	asks := b.Streams.InTerminal && !yes && !b.json && d.Reply == ""
	switch {
	case d.Reply != "":
	case r.Approval == nil:
		return notAtApproval(ctx, b, r, d.Result)
	default:
		d.Reply = r.Approval.Reply
	}
	if d.Result == spec.Approve && r.Status == eventlog.Waiting && d.Reply == r.Approval.Reply {
		if err := b.rollouts().reviewPlans(ctx, r, asks); err != nil {
			return err
		}
		d.AllowStale = d.AllowStale || asks && len(r.Reverted) > 0
	}
	d.Name = caller(b.Getenv)
	d.ID = d.Name
	if err := b.plane.Capabilities().Rollouts.Decide(ctx, r.ID, d); err != nil {
		return err
	}
	return b.rollouts().leaveRollout(ctx, r, "is "+strings.TrimSuffix(d.Result, "e")+"ed", d.Reply)
}

// showRolloutPlans prints what a decision on a rollout would be about, and decides nothing.
func showRolloutPlans(ctx context.Context, b *backend, r *views.RolloutDocument) error {
	if r.Approval == nil {
		return notAtApproval(ctx, b, r, spec.Approve)
	}
	if err := b.rollouts().reviewPlans(ctx, r, false); err != nil || !b.json {
		return err
	}

	r.Simulated = b.Streams.Simulated
	return b.Streams.RolloutJSON(r)
}

// notAtApproval returns the error for a decision on a rollout that has no open request.
func notAtApproval(ctx context.Context, b *backend, r *views.RolloutDocument, verdict string) error {
	if err := b.rollouts().observe(ctx, r); err != nil {
		return err
	}
	if pending := eventlog.PendingOf(r.Summary); pending != nil {
		return refusal("not_awaiting_approval", "rollout "+r.ID+" is not at an approval step, but its run "+pending.ID()+" waits for approval",
			"Run ", diag.Slipway("runs "+verdict, pending.ID()), ".")
	}
	return refusal("not_awaiting_approval", "rollout "+r.ID+" is not waiting for approval: it is "+r.Heading(),
		diag.Slipway("runs watch", r.ID).Flags("--until-approval"), " returns when it does.")
}

// reviewPlans prints the plans that are awaiting approval. If asks is true, it then prompts for confirmation, but only if there is
// something to review: a plan, or an environment that was reverted while the rollout waited.
func (rc rolloutClient) reviewPlans(ctx context.Context, r *views.RolloutDocument, asks bool) error {
	if err := readPlans(ctx, rc.plane, r); err != nil {
		return err
	}
	if !rc.json {
		rc.streams.RolloutPlans(r)
	}
	switch {
	case !asks || len(r.Plans)+len(r.Reverted) == 0: // The decision itself gets the error, and its audit record.
		return nil
	case r.Actions.CannotApprove != nil:
		return r.Actions.Check(true)
	case len(r.Reverted) > 0:
		return confirm(ctx, rc.streams, "Approve rollout "+r.ID+" although an earlier stage has been reverted?")
	}
	return confirm(ctx, rc.streams, "Approve rollout "+r.ID+"?")
}

func cancelRollout(ctx context.Context, b *backend, r *views.RolloutDocument) error {
	if err := b.plane.Capabilities().Rollouts.Cancel(ctx, r.ID, caller(b.Getenv)); err != nil {
		return err
	}
	return b.rollouts().leaveRollout(ctx, r, "is being cancelled", "")
}
