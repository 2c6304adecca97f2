package admission

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/core/tasks"
	"github.com/slipway-cdk/slipway/internal/feature/stackview"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// viewStacks responds to a query from the console. The response contains only data that the caller's rules allow it to see.
func (a *uploadAdmission) viewStacks(ctx context.Context, q stackview.Query) (stackview.Response, error) {
	e := a.admitter.Engine
	return stackview.Reader{States: e.States, Log: e.Log, Objects: e.Objects, Plans: e.PlanViews, Access: a.rights}.Read(ctx, q)
}

// rights returns the caller's access to a stack. The caller can see the stack if any of the caller's rules covers it. The caller can also
// read the values in the stack's state if the policy allows the caller to run `slipway state pull`.
func (a *uploadAdmission) rights(stack runlog.StackRef) stackview.Rights {
	ask := Ask{Who: a.uploadKey.who, Command: tasks.StatePull, Stack: stack, Own: a.admitter.Account}
	rights := stackview.Rights{Names: a.policy.covers(ask)}
	if rights.Names {
		_, no := a.policy.Decide(ask)
		rights.Values = no == nil
	}
	rights.Approves = slices.ContainsFunc(a.policy.Rules, func(r Rule) bool {
		return r.Approval != nil && matches(r.Approval.By, ask.Who.Principal) && matches(r.Stacks, stack.Name) && r.allowsAccount(ask) && r.allowsRegion(ask)
	})
	return rights
}
