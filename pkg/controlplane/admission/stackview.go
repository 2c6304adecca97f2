package admission

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// viewStacks responds to a query from the console. The response contains only data that the caller's rules allow it to see.
func (a *uploadAdmission) viewStacks(ctx context.Context, q stackview.Query) (stackview.Response, error) {
	e := a.admitter.Engine
	direct := &objects.Store{Objects: e.Objects, Clock: e.Clock}
	reader := stackview.Reader{
		States: e.States, Log: e.Log, DirectLog: direct, Objects: e.Objects, Plans: e.PlanViews, Access: a.rights, Caller: a.uploadKey.who.Principal,
	}
	response, err := reader.Read(ctx, q)
	if response.Details != nil {
		response.Details.Freezes = a.policy.Freezes.Notices(q.Stacks[0], e.Clock.Now())
	}
	if err != nil || q.Subject != stackview.Waiting || len(q.Runs) != 1 {
		return response, err
	}

	frozen, err := a.warnOfFrozenApproval(ctx, q.Runs[0])
	response.Warnings = append(withoutFreezes(response.Warnings), frozen...)
	return response, err
}

// rights returns what the caller may see of a stack in the web console. The caller sees names if any rule of the admission policy matches
// both the caller and the stack. The caller also sees property and output values if the policy lets it run `slipway state pull`.
func (a *uploadAdmission) rights(stack addrs.StackRef) stackview.Rights {
	ask := Ask{Who: a.uploadKey.who, Command: tasks.StatePull, Stack: stack, Own: a.admitter.Account}
	rights := stackview.Rights{Names: a.policy.covers(ask)}
	if rights.Names {
		_, no := a.policy.Decide(ask)
		rights.Values = no == nil
	}
	rights.Approves = a.policy.namesApprover(ask)
	return rights
}

// namesApprover reports whether a rule for the stack names the caller as an approver.
func (p Policy) namesApprover(ask Ask) bool {
	return slices.ContainsFunc(p.Rules, func(r Rule) bool {
		return r.Approval != nil && matches(r.Approval.By, ask.Who.Principal) && matches(r.Stacks, ask.Stack.Name) && r.allowsAccount(ask) && r.allowsRegion(ask)
	})
}
