package planner

// Idle reports whether the plan is for an existing stack and has no operations, and no orphans, repairs, APIs or access to handle.
func (f File) Idle() bool {
	return f.TemplateKey != "" && !f.Initial && len(f.Plan.Operations) == 0 && len(f.Orphans) == 0 && len(f.Repairs) == 0 && f.Concealment == nil &&
		f.Recovered == nil && len(f.APIs)+len(f.StillRead) == 0 && !f.keepsAccess()
}

// Idle reports whether the stack's plan file is idle.
func (p *Stack) Idle() bool { return p.file.Idle() }

// IsNew reports whether the stack had no state when it was planned. p may be nil.
func (p *Stack) IsNew() bool { return p != nil && p.isNew }
