package planner

// Reusing returns a planner whose Run uses the plan that a deployment has just made for its only stack, unless the stack's state has changed
// since. p may be nil. It is not used if it depends on other stacks of the deployment, such as nested ones.
func (planner Planner) Reusing(p *Stack) Planner {
	if p == nil || !p.compared || len(p.nested) > 0 || p.Occupant != "" || p.undecided != "" || len(p.slots.between) > 0 || p.hasReaders {
		return planner
	}
	planner.known = p
	if p.file.Initial {
		planner.Identities.NewInstance = func() string { return p.file.Identity.Instance }
	}
	return planner
}

// reused returns the plan that Reusing was given, or nil if it was made from another state.
func (c *planning) reused() *Stack {
	p := c.known
	if p == nil || p.Binding.StateETag != c.working.StateETag || p.sidecarETag != c.working.SidecarETag || p.file.Identity != c.plan.file.Identity {
		return nil
	}
	p.file.Display.PlanRun = c.req.PlanRun // an approval has bound the run to a plan since
	return p
}
