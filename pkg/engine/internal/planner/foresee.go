package planner

import (
	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Foresee returns the errors and warnings that later deploys of a template will meet, when they create or update its resources. in must
// have no state. It makes no request.
func (planner Planner) Foresee(s request.Stack, facts resolver.FactSet, places *secrets.Places, in diff.Input) diag.Diagnostics {
	in.Scope = places.Scope()
	c := &comparison{
		planning: &planning{
			Planner: planner, at: situation{command: runlog.CommandDeploy, pass: ownRunPass, nested: s.Passed != nil}, stack: s,
			working: &workingstate.State{Record: workingstate.CopyRecord(nil, s.StackRef)}, plan: &Stack{},
		},
		template: in.Template, facts: facts, places: places, in: in, deps: in.Dependencies,
	}
	c.result, c.diags = diff.Compute(in)
	c.add(diff.Check(in))
	_, err := c.withReceiver(in.Template)
	c.add(diag.From(err))
	c.add(c.resourcePolicies().WithCode(codeResourcePolicy))
	for i := range c.result.Changes {
		c.result.Changes[i].Action = diff.ActionUpdate
		c.result.Changes[i].Changes = []diff.PropertyChange{{Path: resourcepolicy.Launching()[0]}} // Sooner or later, a group gets new instances.
	}
	c.add(c.resourcePolicies().WithCode(codeResourcePolicy))
	return c.diags.InStack(s.Name)
}
