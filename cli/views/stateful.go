package views

// Stateful prints one line for each reason why the app may lose data or the use of it.
func (s *Streams) Stateful(to Stream, r Risks) {
	p := planPrinter{to: to, palette: to.palette(), width: to.Width()}
	line := func(name, reason string) { p.line(wrap("  "+p.bold(name)+" "+Clean(reason), p.width, 4)) }
	p.line(p.bold("Data at risk"))
	for _, risk := range r.Stateful {
		line(stackTitle(risk.Stack)+"/"+Clean(risk.Label(risk.LogicalID)), risk.Reason)
	}
	for _, stack := range r.Duplicates {
		line(stackTitle(stack), "is created a second time, with empty resources, although CloudFormation manages it")
	}
	for _, n := range r.NotCompared {
		if !n.New {
			line(stackTitle(n.Stack), "is not compared: "+n.Why)
		}
	}
}
