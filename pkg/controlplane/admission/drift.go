package admission

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The option onDrift needs what the separate commands need. Its report needs the command drift. A plan that reverts something needs
// drift-revert, and the approval of that rule whatever its `when` says.

// as returns the question whether the same caller may run another command on the stack.
func (a Ask) as(command runlog.Command) Ask {
	return Ask{Who: a.Who, Command: command, Stack: a.Stack, Own: a.Own}
}

// admitDrift adds the terms of a revert to the stacks of a request. It refuses a caller who may not check one of them for drift.
func (a *uploadAdmission) admitDrift(req *request.Request) error {
	o := &req.Options
	if o.OnDrift != "" && !request.IsOnDrift(o.OnDrift) {
		return rejection("invalid_submission", "the option onDrift can't be "+clip(o.OnDrift), "", "Use warn, fail or revert.")
	}
	var denied diag.Diagnostics
	for i := range req.Stacks {
		s := &req.Stacks[i]
		ask := Ask{Who: a.uploadKey.who, Stack: s.StackRef, Own: a.admitter.Account}
		if _, no := a.policy.ruleFor(ask.as(tasks.Drift)); o.OnDrift != "" && no != nil {
			denied = append(denied, *no)
		}
		if o.OnDrift == request.RevertDrift {
			_, s.RevertDenied = a.policy.ruleFor(ask.as(tasks.DriftRevert))
			s.Approval = withRevert(s.Approval, toRequest(a.policy.Approvals(ask.as(tasks.DriftRevert))...))
		}
		// The server's own checks don't rely on the caller's word that a plan run has just read the live values.
		o.SkipLiveReads = o.SkipLiveReads && s.Approval == nil && len(a.policy.Plans) == 0
	}
	return denied.Err()
}

// withRevert returns an approval that is also due for a plan that reverts drift. Either argument may be nil.
func withRevert(own, ofRevert *request.Approval) *request.Approval {
	switch {
	case ofRevert == nil:
		return own
	case own == nil:
		return &request.Approval{Revert: true, Seconds: ofRevert.Seconds}
	}
	both := *own
	both.Revert = own.Destructive || own.Stateful || own.Broadening // Otherwise every plan needs it.
	both.Seconds = min(own.Seconds, ofRevert.Seconds)
	return &both
}

// approvalsWithRevert adds the approvals of a revert to those of approvalsFor, if the plans of a stack have one.
func (p Policy) approvalsWithRevert(req request.Request, ask Ask, plans []plan.StackView) []*Approval {
	own := p.approvalsFor(req, ask, plans)
	ofRevert := p.Approvals(ask.as(tasks.DriftRevert))
	if len(ofRevert) == 0 || !planrisk.RevertsDrift(plans) {
		return own
	}
	moving := slices.ContainsFunc(plans, func(v plan.StackView) bool { return slices.ContainsFunc(v.Changes, plancheck.Moves) })
	return append(slices.DeleteFunc(own, func(a *Approval) bool { return !moving && !approval.IsDue(*toRequest(a), plans) }), ofRevert...)
}
