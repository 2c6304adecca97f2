package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
)

// Reusing returns a planner whose Run uses the plan that a deployment has just made, unless the stack's state has changed since. p is the
// plan of the only stack, or one that StaysValid, or nil. It is not used if it involves other stacks of the deployment, such as nested ones.
func (planner Planner) Reusing(p *Stack) Planner {
	if p == nil || !p.compared || len(p.nested) > 0 || p.Occupant != "" || p.undecided != "" || len(p.slots.between) > 0 || p.hasReaders {
		return planner
	}
	if len(p.Forecast.Unstable) > 0 { // The plan has not postponed anything for the resources of other stacks.
		return planner
	}
	planner.known = p
	if p.file.Initial {
		planner.Identities.NewInstance = func() string { return p.file.Identity.Instance }
	}
	return planner
}

// StaysValid reports whether the plan of s is also that of its own run, provided that all dependencies of s have ended without a write.
// What the plan has read from them is then what they have stored.
func (p *Stack) StaysValid(s request.Stack) bool {
	unordered := func(id string) bool { return id != s.ID() && !slices.Contains(s.DependsOn, id) }
	return p.file.Facts.CanBePublished() && !slices.ContainsFunc(p.Reads, unordered)
}

// reused returns the plan that Reusing was given, or nil if it was made from another state.
func (c *planning) reused() *Stack {
	p := c.known
	if p == nil || p.Binding.StateETag != c.working.StateETag || p.sidecarETag != c.working.SidecarETag || p.file.Identity != c.plan.file.Identity {
		return nil
	}
	p.file.Facts = p.file.Facts.AsPublished()
	p.file.Display.PlanRun = c.req.PlanRun // an approval has bound the run to a plan since
	return p
}
