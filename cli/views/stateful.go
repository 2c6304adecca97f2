package views

import "github.com/slipway-cdk/slipway/pkg/plan/constructnames"

// Stateful prints one line for each reason why the app may lose data or the use of it.
func (s *Streams) Stateful(to Stream, r Risks) {
	p := s.planPrinter(to, Summary)
	line := func(name, reason string) { p.line(wrap("  "+p.bold(name)+" "+Clean(reason), p.width, 4)) }
	p.line(p.bold("Changes of the level stateful"))
	for _, risk := range r.Stateful {
		line(Clean(constructnames.Resource(risk.Stack, risk.LogicalID, risk.Origin)), p.reason(risk))
	}
	for _, stack := range r.Duplicates {
		line(p.stackTitle(stack), "is created a second time, with empty resources, although CloudFormation manages it")
	}
	for _, s := range r.Successors {
		line(p.stackTitle(s.Stack), "is created with empty resources, although it seems to take the place of stack "+s.Of)
	}
	for _, n := range r.NotCompared {
		if !n.New {
			line(p.stackTitle(n.Stack), "is not compared: "+n.Why)
		}
	}
}
