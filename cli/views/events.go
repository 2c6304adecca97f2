package views

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// EventEntry is an event in the JSON output of `slipway events`. The key logicalId is always present. Its value is empty if the event
// concerns the whole run.
type EventEntry struct {
	runlog.Event
	LogicalID string `json:"logicalId"`
}

// EventTree prints the events of a stack's run and of its nested stacks as the lines of a deploy's progress. The stack's own resources
// are named without the stack. Verbose adds the start of each operation, and the logical and physical IDs.
func (s *Streams) EventTree(stack string, list []runlog.Event) {
	v := NewPlain(s.Out, "", Expectation{stack: 0})
	v.p.verbose = s.Verbose
	v.p.hint = s.hint
	v.p.constructs = &s.Names
	v.p.oneStack = stack != ""
	for _, e := range list {
		s.Names.Add(runlog.StackOf(e), e.LogicalID, e.Origin)
	}
	for _, e := range list {
		if ln, ok := v.p.pastLine(e); ok {
			v.print(ln)
		}
	}
}

// pastLine is like apply, for a run that the user has not followed. It also has lines for the events that a command reports in its result
// instead of its progress.
func (p *progress) pastLine(e runlog.Event) (line, bool) {
	ln, ok := p.apply(e)
	switch {
	case ok:
		return ln, true
	case e.Type == runlog.Drifted:
		return p.opLine(e, toneWarn, "drifted ("+e.Action+")"), true
	case e.Type == runlog.Moved:
		return p.opLine(e, toneGood, "moved"), true
	case e.Type == runlog.DriftChecked:
		return line{at: e.Time, verb: "checked", name: "stack " + p.stackName(e), detail: Clean(e.Message)}, true
	case e.Type == runlog.RunFinished:
		ln = p.finished(e)
		ln.name = Clean(cmp.Or(string(e.Command), "run"))
		return ln, true
	}
	return line{}, false
}
