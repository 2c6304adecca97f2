package admission

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// writesMoves reports whether a request is that of `slipway refactor --write`, which changes no state.
func writesMoves(command runlog.Command, o request.Options) bool {
	var in tasks.RefactorInput
	return command == tasks.Refactor && o.Task != nil && o.Task.DryRun && decodeStrict(o.Task.Input, &in) == nil && in.Write
}

// judgedAs returns the question that decides a request. `refactor --write` shows no more than the plan of a deploy, so it counts as one
// unless a rule allows the refactor itself.
func (p Policy) judgedAs(a Ask) Ask {
	if !writesMoves(a.Command, a.Options) {
		return a
	}
	if _, no := p.ruleFor(a); no != nil {
		a.Command = runlog.CommandPlan
		a.Of = runlog.CommandDeploy
	}
	return a
}

// admitMoves decides whether the caller may move the resources of the request's stacks, and of those that the app's file of moves connects
// to them. Only the plan shows which moves are due, so the engine enforces the decisions. A preview needs none, because it moves resources
// only among its own stacks.
func (a *uploadAdmission) admitMoves(req *request.Request) {
	if !req.Moves.MayBeDue() || req.Options.Group.Preview || req.Options.Revert != nil {
		return
	}
	req.Moves.Rights = map[string]request.MoveRights{}
	own := collections.Map(req.Stacks, func(s request.Stack) addrs.StackRef { return s.StackRef })
	for stack := range req.Moves.Resolve().Connected(own) {
		req.Moves.Rights[stack.String()] = a.moveRights(*req, stack)
	}
	for _, s := range req.Stacks {
		rights := a.moveRights(*req, s.StackRef)
		if rights.Denied != nil && req.Command == runlog.CommandDeploy {
			rights.Within = true
			rights.Approval = s.Approval
			req.Moves.Policies = a.policy.Plans
		}
		req.Moves.Rights[s.String()] = rights
	}
}

// moveRights returns what the caller's rules say about a refactor of a stack. If the request only shows moves, a rule for plans is enough.
func (a *uploadAdmission) moveRights(req request.Request, stack addrs.StackRef) request.MoveRights {
	ask := Ask{Who: a.uploadKey.who, Command: tasks.Refactor, Stack: stack, Own: a.admitter.Account}
	onlyShows := req.Command == runlog.CommandPlan || writesMoves(req.Command, req.Options)
	_, no := a.policy.ruleFor(ask)
	if no != nil && onlyShows {
		ask.Command = runlog.CommandPlan
		ask.Of = runlog.CommandDeploy
		_, no = a.policy.ruleFor(ask)
	}
	if no != nil {
		no.Detail = texts.JoinNonEmpty("; ", "a move to or from the stack is pending", no.Detail)
		return request.MoveRights{Denied: no}
	}
	if onlyShows {
		return request.MoveRights{}
	}
	return request.MoveRights{Approval: toRequest(a.policy.Approvals(ask)...)}
}

// approvalsFor returns the approvals that a stack of a waiting run needs. A due move needs those of a refactor, whatever else its plans have.
// Without a rule for that command, it needs all those of the deploy.
func (p Policy) approvalsFor(req request.Request, ask Ask, plans []plan.StackView) []*Approval {
	own := p.Approvals(ask)
	moving := slices.ContainsFunc(plans, func(v plan.StackView) bool { return slices.ContainsFunc(v.Changes, plancheck.Moves) })
	if req.Options.Revert != nil {
		return p.approvalsForRevert(req, ask, plans, moving)
	}
	if !moving || req.Options.Group.Preview {
		return dueFor(own, plans)
	}
	if !slices.ContainsFunc(req.Stacks, func(s request.Stack) bool { return s.StackRef == ask.Stack }) {
		own = nil
	}
	refactor := Ask{Who: ask.Who, Command: tasks.Refactor, Stack: ask.Stack, Own: ask.Own}
	if _, no := p.ruleFor(refactor); no != nil {
		return own
	}
	ofRefactor := p.Approvals(refactor)
	if len(ofRefactor) == 0 {
		return dueFor(own, plans)
	}
	return append(slices.DeleteFunc(own, func(a *Approval) bool { return !approval.IsDue(*toRequest(a), plans) }), ofRefactor...)
}
