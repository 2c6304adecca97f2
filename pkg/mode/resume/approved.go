package resume

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

const changedByOthers = "somebody else has changed the stack meanwhile"

// stopped returns the error of a command that must not go on.
func stopped(stack, why string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "interrupted", Stack: stack, Summary: "the run was interrupted, and is not resumed", Detail: why,
		Next: "What it had done is saved. Run the command again, and look at the new plan.",
	}}
}

// check refuses a new plan that starts from somebody else's state, or goes beyond the approved plan.
func (c *Command) check(views []plan.StackView) error {
	approved := plancheck.Approval{Stacks: plancheck.Stacks(c.Approved), Bound: c.Submission.PlanRun != "", OwnStates: map[addrs.StackRef][]string{}}
	approved.AnyRisk = !approved.Bound || c.Submission.Unreviewed
	approved.Deployment = c.Approved
	for _, h := range c.interrupted {
		if h.StateETag != "" || h.Decision > 0 {
			approved.OwnStates[h.Stack] = append(approved.OwnStates[h.Stack], h.StateETag)
		}
	}
	found := plancheck.Beyond(approved, plancheck.Stacks(views), plancheck.Resumed)
	switch {
	case len(found) == 0:
		return nil
	case found[0].Kind == plancheck.OtherState:
		return stopped(found[0].Stack.Name, changedByOthers)
	}
	return stopped(found[0].Stack.Name, "the change that "+found[0].LogicalID+" needs now is not in the approved plan")
}
