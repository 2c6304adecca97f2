package views

import (
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/activity"
)

// activityRenderer is a renderer that shows the builds and uploads on this machine.
type activityRenderer interface {
	activity(now time.Time, transfers map[activity.Task]activity.Transfer, lines []activity.Line)
}

var (
	_ activityRenderer = (*Live)(nil)
	_ activityRenderer = (*Plain)(nil)
)

func (f *Follower) showActivity() {
	if f.Activity == nil {
		return
	}
	transfers, lines := f.Activity.Take()
	for _, r := range f.Renderers {
		if a, ok := r.(activityRenderer); ok {
			a.activity(f.Clock.Now(), transfers, lines)
		}
	}
}

func (l *Live) activity(now time.Time, transfers map[activity.Task]activity.Transfer, lines []activity.Line) {
	l.p.measure(now, transfers)
	if l.p.verbose {
		for _, ln := range lines {
			l.pending = append(l.pending, l.palette.dim(buildLine(ln)))
		}
	}
}

func (v *Plain) activity(now time.Time, transfers map[activity.Task]activity.Transfer, lines []activity.Line) {
	v.p.measure(now, transfers)
	if v.p.verbose {
		for _, ln := range lines {
			fmt.Fprintf(v.to, "%s  %s\n", now.UTC().Format(time.TimeOnly), buildLine(ln))
		}
	}
}

// measure updates the uploads of the assets in flight.
func (p *progress) measure(now time.Time, transfers map[activity.Task]activity.Transfer) {
	for task, t := range transfers {
		if f := p.inFlight[opKey{run: task.Run, logicalID: task.Name, action: "publish"}]; f != nil {
			f.transfer = f.meter.read(now, t.Done, t.Total)
		}
	}
}

// PrintBuildLine prints a line of a build that precedes a run, and so has no progress view. It prints only with --verbose.
func (s *Streams) PrintBuildLine(ln activity.Line) {
	if !s.Verbose || s.Quiet {
		return
	}
	erase := ""
	if s.Live {
		erase = "\r\x1b[K" // the line of an upload
	}
	fmt.Fprintln(s.Err.Writer, erase+buildLine(ln))
}

// buildLine starts with the asset's name, because builds run concurrently.
func buildLine(ln activity.Line) string { return Clean(ln.Name) + " | " + Clean(ln.Text) }

// rateWindow is the number of seconds over which a rate is averaged.
const rateWindow = 10

// meter describes the progress of one upload. The zero value is ready to use.
type meter struct {
	begun time.Time
	// samples are at least a second apart.
	samples []sample
}

type sample struct {
	at   time.Time
	done int64
}

// read records the number of bytes sent, and returns text such as "12 MB of 120 MB, 1.2 MB/s". The rate leaves out the first second, in
// which buffers fill and the parts of an earlier attempt are counted.
func (m *meter) read(now time.Time, done, total int64) string {
	last := len(m.samples) - 1
	switch {
	case last < 0 || done < m.samples[last].done: // An asset's next destination starts from 0.
		m.begun = now
		m.samples = []sample{{now, done}}
	case now.Sub(m.begun) < time.Second:
		m.samples[0] = sample{now, done}
	case now.Sub(m.samples[last].at) >= time.Second:
		m.samples = append(m.samples[max(0, last+1-rateWindow):], sample{now, done})
	}
	text := size(done) + " of " + size(total)
	if first, latest := m.samples[0], m.samples[len(m.samples)-1]; latest.at.After(first.at) {
		text += ", " + size(int64(float64(latest.done-first.done)/latest.at.Sub(first.at).Seconds())) + "/s"
	}
	return text
}
