package views

import (
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/cli/internal/timeleft"
	"github.com/slipway-cdk/slipway/internal/model/addrs"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// ProgressView shows a run to people and remembers what has failed.
type ProgressView interface {
	Renderer
	Failures() []runlog.Event
}

// SetStacks tells a view from Progress which stacks its run is known to have, before the first event. The view learns of others from
// their events.
func SetStacks(view ProgressView, known *addrs.Set) {
	switch v := view.(type) {
	case *Live:
		v.p.names = known
	case *Plain:
		v.p.names = known
	}
}

// Progress is the view of a run that fits Err: drawn in place or in lines, quiet or verbose. left tells how long the run will still take.
func (s *Streams) Progress(title string, expect Expectation, left func(time.Time) timeleft.Estimate) ProgressView {
	m := manner{quiet: s.Quiet, verbose: s.Verbose && !s.Quiet, left: left}
	if s.Live {
		v := NewLive(s.Err, title, expect)
		v.p.manner = m
		v.p.oneStack = len(expect) == 1
		return v
	}
	v := NewPlain(s.Err, title, expect)
	v.p.manner = m
	return v
}

// manner is how much is shown of a run.
type manner struct {
	quiet, verbose bool
	left           func(time.Time) timeleft.Estimate

	// oneStack: labels need not begin with their stack.
	oneStack bool

	// said is the time left as of a moment: it is worked out once a second.
	said string
	asOf time.Time
}

// tells reports whether an event's line is wanted. Failures are left out of a quiet story because the end repeats them.
func (m *manner) tells(e runlog.Event) bool {
	return !m.quiet || slices.Contains([]runlog.EventType{runlog.Warned, runlog.WaitingForLock, runlog.ApprovalRequested, runlog.Queued, runlog.RollbackStarted}, e.Type)
}

// timeLeft is "about 3 min left", or "" where nothing is known.
func (m *manner) timeLeft(now time.Time) string {
	if m.left == nil || now.Sub(m.asOf) < time.Second {
		return m.said
	}
	e := m.left(now)
	m.said = ""
	m.asOf = now
	switch {
	case e.Slow:
		m.said = "slower than before"
	case e.Left < time.Second:
	case e.AtLeast:
		m.said = "at least " + roughly(e.Left) + " left"
	default:
		m.said = "about " + roughly(e.Left) + " left"
	}
	return m.said
}

// roughly writes a guess with no more digits than it deserves.
func roughly(d time.Duration) string {
	switch {
	case d < 10*time.Second:
		return fmt.Sprintf("%.0f s", d.Seconds())
	case d < 90*time.Second:
		return fmt.Sprintf("%.0f s", d.Round(5*time.Second).Seconds())
	}
	return fmt.Sprintf("%.0f min", d.Minutes())
}
