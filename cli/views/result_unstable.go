package views

import (
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// unstable lists the resources that a run has not waited for.
func (s *Streams) unstable(root runlog.Header, list []Outcome) {
	stacks := StacksOf(list)
	var lines []string
	for _, o := range list {
		for _, u := range o.Header.Unstable {
			stack := o.Header.Stack
			stack.Name = u.Stack
			name := stacks.Address(addrs.Resource{Stack: stack, LogicalID: u.LogicalID, Path: u.ConstructPath})
			lines = append(lines, "  "+Clean(name)+"  "+s.Out.palette().dim(Clean(u.Type)))
		}
	}
	if len(lines) == 0 {
		return
	}
	title := "Not stable yet"
	if root.Command == runlog.CommandDeploy {
		title += " (to wait, pass --full-wait)"
	}
	s.Out.printWrapped(s.Out.palette().yellow(title+":"), 0)
	for _, line := range lines {
		s.Out.printWrapped(line, tailIndent)
	}
}
