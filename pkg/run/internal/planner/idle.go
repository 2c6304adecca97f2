package planner

// Idle reports whether a plan leaves every resource of a deployed stack as it is, and where it is.
func (f File) Idle() bool {
	return f.TemplateKey != "" && !f.Initial && len(f.Plan.Operations) == 0 && len(f.Orphans) == 0
}

// Idle is that of the stack's plan.
func (p *Stack) Idle() bool { return p.file.Idle() }
