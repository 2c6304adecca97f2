package durable

import (
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// actions says why a rollout's open approval request can't be decided now. Decide returns the same errors. A freeze names only the stacks
// for which visible returns true, and is left out if there are none.
func (e *Engine) actions(ctx context.Context, o *spec.Order, j *replayLog, request rollout.Data, visible func(addrs.StackRef) bool) (standing.Actions, error) {
	stored, _, err := read[spec.Decision](ctx, e, decisionKey(o.ID, request.Reply))
	if err != nil {
		return standing.Actions{}, err
	}
	if stored == nil && !e.now().Before(approvalDeadline(o, j, request.Reply)) {
		stored = &spec.Decision{Result: expired}
	}
	if stored != nil {
		return standing.Actions{CannotApprove: tooLate(o.ID, *stored, spec.Approve), CannotReject: tooLate(o.ID, *stored, spec.Reject)}, nil
	}

	frozen, err := e.freezeOfRequest(ctx, o, j, request)
	if err != nil || frozen == nil {
		return standing.Actions{}, err
	}
	frozen.Frozen = slices.DeleteFunc(frozen.Frozen, func(s addrs.StackRef) bool { return !visible(s) })
	if len(frozen.Frozen) == 0 {
		return standing.Actions{}, nil
	}
	return standing.OnlyReject(approvalFrozen(o.ID, frozen)), nil
}

// tooLate returns the error of a decision on a request that already has one. It returns nil if they have the same result.
func tooLate(id string, stored spec.Decision, result string) *diag.Diagnostic {
	why := diag.Diagnostic{Severity: diag.Error, Code: "not_awaiting_approval"}.WithNext(showsStatus(id))
	switch stored.Result {
	case result:
		return nil
	case expired:
		why.Code = codes.ApprovalExpired
		why.Summary = "the approval request of rollout " + id + " has expired"
		why.Detail = "nobody decided within --approval-timeout"
		why = why.WithNext(diag.Slipway("runs watch", id), " ends the rollout, and prints the command that asks again.")
	case overtaken:
		why.Summary = "rollout " + id + " is superseded"
		why.Detail = "the newer " + stored.Name + " has overtaken its step"
	default:
		why.Summary = "the approval is decided already"
		why.Detail = strings.TrimSpace(stored.Name + " " + stored.Result)
	}
	return &why
}

func showsStatus(id string) diag.Text {
	return diag.Say(diag.Slipway("runs show", id), " shows its status.")
}

func approvalFrozen(id string, frozen *freeze.Match) diag.Diagnostics {
	why := frozen.Diagnostics(diag.Error, "The rollout waits until its request expires. Approve it after the freeze, or reject it.")
	why[0].Summary = "rollout " + id + " can't be approved, because " + why[0].Summary
	return why
}

// freezeOfRequest returns the freeze that would now refuse a step which an approval request releases, or nil. Only a control plane has
// freezes, and a revert is exempt.
func (e *Engine) freezeOfRequest(ctx context.Context, o *spec.Order, j *replayLog, request rollout.Data) (*freeze.Match, error) {
	if o.Origin.Upload == "" || request.Reply == eventlog.RevertReply {
		return nil, nil
	}
	freezes, err := freeze.Read(ctx, e.Runs.Objects)
	if err != nil || len(freezes) == 0 {
		return nil, err
	}

	stacks, err := e.stacksReleasedBy(ctx, o, j, request)
	if err != nil {
		return nil, err
	}
	_, requester := spec.SplitCaller(o.Caller)
	return freezes.Match(requester, stacks, e.now()), nil
}

// stacksReleasedBy returns the stacks that are deployed, destroyed or pruned after an approval, up to the next approval step. The request of
// a step's requireApproval releases only that step. A stack may be listed twice.
func (e *Engine) stacksReleasedBy(ctx context.Context, o *spec.Order, j *replayLog, request rollout.Data) (stacks []addrs.StackRef, _ error) {
	released := o.ReleasedBy(request)
	if strings.HasPrefix(request.Reply, stepReply) {
		released = slices.DeleteFunc(o.Steps(), func(s spec.Step) bool { return !slices.Equal(s.Position, request.Position) })
	}
	for _, target := range o.Targets() {
		changes := func(s spec.Step) bool {
			return (s.Type == spec.DeployType || s.Type == spec.DestroyType) && s.Covers(target)
		}
		if slices.ContainsFunc(released, changes) {
			stacks = append(stacks, target.Place)
		}
	}

	// Only the plans know the stacks of a driver's step, and those that a deploy prunes.
	for _, p := range j.Plans {
		if p.Reply != request.Reply {
			continue
		}
		shown, err := e.show(ctx, p)
		if err != nil {
			return nil, err
		}
		stacks = slices.Concat(stacks, p.Stacks, collections.Map(shown.Stacks, plan.StackOf))
	}
	return stacks, nil
}

// isAnswered reports whether a rollout's open approval request has a decision or a stop request, on which no turn has acted yet.
func (e *Engine) isAnswered(ctx context.Context, id, reply string) (bool, error) {
	if stop, err := e.Stopped(ctx, id); err != nil || stop != nil {
		return stop != nil, err
	}
	d, _, err := read[spec.Decision](ctx, e, decisionKey(id, reply))
	return d != nil, err
}
