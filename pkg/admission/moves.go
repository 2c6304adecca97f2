package admission

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/approval"
	"github.com/slipway-cdk/slipway/internal/core/plancheck"
	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// admitMoves decides whether the caller may move the resources of each stack that the app's file of moves names. Only the plan shows which
// moves are due, so the engine enforces the decisions. A preview needs none, because it moves resources only among its own stacks.
func (a *uploadAdmission) admitMoves(req *run.Request) {
	if !req.Moves.HasEntries() || req.Options.Group.Preview {
		return
	}
	req.Moves.Rights = map[string]request.MoveRights{}
	own := collections.Map(req.Stacks, func(s run.StackRequest) runlog.StackRef { return s.StackRef })
	for stack := range req.Moves.Resolve().Connected(own) {
		req.Moves.Rights[stack.String()] = a.moveRights(*req, stack)
	}
}

func (a *uploadAdmission) moveRights(req run.Request, stack runlog.StackRef) request.MoveRights {
	ask := Ask{Who: a.uploadKey.who, Command: tasks.Refactor, Stack: stack, Own: a.admitter.Account}
	_, no := a.policy.ruleFor(ask)
	if no != nil && req.Command == runlog.CommandPlan {
		ask.Command = req.Command
		ask.Of = req.Of
		_, no = a.policy.ruleFor(ask)
	}
	if no != nil {
		no.Detail = texts.JoinNonEmpty("; ", "a move to or from the stack is due", no.Detail)
		return request.MoveRights{Denied: no}
	}
	if req.Command == runlog.CommandPlan {
		return request.MoveRights{}
	}
	return request.MoveRights{Approval: toRequest(a.policy.Approvals(ask)...)}
}

// approvalsFor returns the approvals that a stack of a waiting run needs. A due move needs those of a refactor, whatever else its plans have.
func (p Policy) approvalsFor(req run.Request, ask Ask, plans []plan.StackView) []*Approval {
	own := p.Approvals(ask)
	moving := slices.ContainsFunc(plans, func(v plan.StackView) bool { return slices.ContainsFunc(v.Changes, plancheck.Moves) })
	if !moving || req.Options.Group.Preview {
		return dueFor(own, plans)
	}
	if !slices.ContainsFunc(req.Stacks, func(s run.StackRequest) bool { return s.StackRef == ask.Stack }) {
		own = nil
	}
	ofRefactor := p.Approvals(Ask{Who: ask.Who, Command: tasks.Refactor, Stack: ask.Stack, Own: ask.Own})
	if len(ofRefactor) == 0 {
		return dueFor(own, plans)
	}
	return append(slices.DeleteFunc(own, func(a *Approval) bool { return !approval.IsDue(*toRequest(a), plans) }), ofRefactor...)
}
