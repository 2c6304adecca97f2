package views

import (
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/cli/views/timeleft"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ProgressView displays a run's progress and collects its failed operations.
type ProgressView interface {
	Renderer
	Failures() []runlog.Event
}

// SetStacks tells a progress view which stacks are known to be in the run. The view must come from Streams.Progress. Call SetStacks before
// the first event. Other stacks are added when their events arrive.
func SetStacks(view ProgressView, known *addrs.Set) {
	switch v := view.(type) {
	case *Live:
		v.p.names = known
	case *Plain:
		v.p.names = known
	}
}

// Progress returns the view that shows a run's progress. On an interactive terminal, it returns a Live view, which redraws in place.
// Otherwise it returns a Plain view, which only appends lines. The callback "left" estimates the run's remaining time.
func (s *Streams) Progress(title string, expect Expectation, left func(time.Time) timeleft.Estimate) ProgressView {
	m := verbosity{quiet: s.Quiet && !s.watch.isBrief(), verbose: s.Verbose && !s.Quiet, left: left, watch: s.watch}
	m.hint = s.hint
	if s.Live {
		v := NewLive(s.Err, title, expect)
		v.p.verbosity = m
		v.p.constructs = &s.Names
		v.p.oneStack = len(expect) == 1
		v.nameWidth = s.planned.whole
		if v.p.oneStack {
			v.nameWidth = s.planned.inStack
		}
		return v
	}
	v := NewPlain(s.Err, title, expect)
	v.p.verbosity = m
	v.p.constructs = &s.Names
	return v
}

// verbosity controls how much detail a progress view shows.
type verbosity struct {
	quiet, verbose bool
	left           func(time.Time) timeleft.Estimate
	watch          *watchMemory
	// hint is Streams.hint, and may be nil.
	hint func(string, diag.Advised) string

	// oneStack is true if the plan has a single stack, so labels can omit its name.
	oneStack bool

	// estimate caches the result of timeLeft, which is recomputed once a second.
	estimate string
	// asOf is the time at which estimate was computed.
	asOf time.Time
}

// shows reports whether the progress display prints a line for an event. In quiet mode it prints only warnings, waits and the start of a
// rollback. It omits even failures, because the final result lists them. A brief deploy of a watch adds the changed resources.
func (m *verbosity) shows(e runlog.Event) bool {
	switch e.Type {
	case runlog.Warned:
		return !m.watch.repeats(e.Stack + " " + e.Message)
	case runlog.OpProgress, runlog.WaitingForLock, runlog.WaitingForIAM, runlog.ApprovalRequested, runlog.Queued, runlog.RollbackStarted:
		return true
	case runlog.OpDone, runlog.OpRetain, runlog.OpRetry, runlog.RunningMacros:
		return !m.quiet
	}
	return !m.quiet && !m.watch.isBrief()
}

// timeLeft returns text such as "about 3 min left", or "" if there is no estimate.
func (m *verbosity) timeLeft(now time.Time) string {
	if m.left == nil || now.Sub(m.asOf) < time.Second {
		return m.estimate
	}
	e := m.left(now)
	m.estimate = ""
	m.asOf = now
	switch {
	case e.Slow:
		m.estimate = "slower than before"
	case e.Left < time.Second:
	case e.AtLeast:
		m.estimate = "at least " + formatEstimate(e.Left) + " left"
	default:
		m.estimate = "about " + formatEstimate(e.Left) + " left"
	}
	return m.estimate
}

// formatEstimate formats an estimate, and rounds longer durations more coarsely.
func formatEstimate(d time.Duration) string {
	switch {
	case d < 10*time.Second:
		return fmt.Sprintf("%.0f s", d.Seconds())
	case d < 90*time.Second:
		return fmt.Sprintf("%.0f s", d.Round(5*time.Second).Seconds())
	}
	return fmt.Sprintf("%.0f min", d.Minutes())
}
