package admission

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/revert"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// CommandRevert is a value for Rule.Commands. It allows `slipway revert`, which a rule for the command deploy allows too.
const CommandRevert runlog.Command = "revert"

// reverts reports whether the question is about a revert, its plan or its cancellation.
func (a Ask) reverts() bool {
	about := a.Command == runlog.CommandPlan || a.Command == runlog.CommandCancel
	return a.Options.Revert != nil && (a.Command == runlog.CommandDeploy || (about && a.Of == runlog.CommandDeploy))
}

// admitRevert completes the audit record of a revert, and allows its moves. They return to an admitted version, and each stack that gives
// a resource back is among the selected ones. approvals has what the rules demand for those.
func (a *uploadAdmission) admitRevert(req *request.Request, approvals map[addrs.StackRef]*request.Approval, chosen *revert.Chosen) {
	a.audit.Revert = req.Audit.Revert
	a.audit.Commit = req.Audit.Commit
	a.audit.Subject = req.Audit.Subject
	a.audit.Stacks = req.Audit.Stacks[:min(len(req.Audit.Stacks), audit.MaxStacks)]

	req.Moves.Rights = map[string]request.MoveRights{}
	for stack, needed := range approvals {
		if needed != nil && chosen != nil && chosen.NeedsApproval {
			approvals[stack] = &request.Approval{Seconds: needed.Seconds}
		}

		ofRefactor := toRequest(a.policy.approvalsOfRefactor(a.uploadKey.who, stack, a.admitter.Account)...)
		req.Moves.Rights[stack.String()] = request.MoveRights{Approval: cmp.Or(needed, ofRefactor)}
	}
}

func (p Policy) approvalsOfRefactor(who Who, stack addrs.StackRef, own string) []*Approval {
	refactor := Ask{Who: who, Command: tasks.Refactor, Stack: stack, Own: own}
	if _, no := p.ruleFor(refactor); no != nil {
		return nil
	}
	return p.Approvals(refactor)
}

// approvalsForRevert is approvalsFor for a revert. A rollout that leaves its own question to the rules asks for their approval of any plan.
func (p Policy) approvalsForRevert(req request.Request, ask Ask, plans []plan.StackView, moving bool) []*Approval {
	own := p.Approvals(ask)
	if moving {
		return slices.Concat(own, p.approvalsOfRefactor(ask.Who, ask.Stack, ask.Own))
	}

	anyPlan := slices.ContainsFunc(req.Stacks, func(s request.Stack) bool {
		return s.StackRef == ask.Stack && s.Approval != nil && approval.IsDue(*s.Approval, nil)
	})
	if due := dueFor(own, plans); len(due) > 0 || !anyPlan {
		return due
	}
	return own
}
