package views

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// If a deploy has printed nothing for 10 seconds, it prints a heartbeat line. The interval then doubles, up to 5 minutes. Heartbeats keep
// CI systems from killing the job, which they usually do after 10 silent minutes. The doubling avoids flooding the log.
const (
	firstHeartbeat = 10 * time.Second
	maxHeartbeat   = 5 * time.Minute
)

// heartbeatNames is the maximum number of operations listed in a heartbeat line.
const heartbeatNames = 3

// heartbeatWaits is the maximum number of operations for which a heartbeat repeats what they wait for. The oldest come first.
const heartbeatWaits = 10

// Plain is a progress view for logs. It prints one line per change, and uses no escape sequences or redrawing.
type Plain struct {
	to    io.Writer
	title string
	p     *progress

	lastPrinted time.Time     // when the last line was printed
	wait        time.Duration // how long to stay silent before the next heartbeat
}

// NewPlain returns a view that prints to the given writer.
func NewPlain(to io.Writer, title string, expect Expectation) *Plain {
	return &Plain{to: to, title: title, p: newProgress(expect), wait: firstHeartbeat}
}

// Events implements Renderer.
func (v *Plain) Events(list []runlog.Event) {
	for _, e := range list {
		ln, ok := v.p.apply(e)
		if !ok {
			continue
		}
		v.print(ln)
		v.lastPrinted = time.Time{}
		v.wait = firstHeartbeat
	}
}

// Tick implements Renderer. It prints a heartbeat after a long silence.
func (v *Plain) Tick(now time.Time) {
	if v.lastPrinted.IsZero() {
		v.lastPrinted = now
		return
	}
	if silence := now.Sub(v.lastPrinted); silence < v.wait || v.p.quiet && silence < maxHeartbeat {
		return
	}
	v.lastPrinted = now
	v.wait = min(v.wait*2, maxHeartbeat)
	v.heartbeat(now)
}

// Notice prints a message between the progress lines.
func (v *Plain) Notice(text string) { _, _ = fmt.Fprintln(v.to, Clean(text)) }

// Finish implements Renderer.
func (v *Plain) Finish() {}

// Failures are the failed operations so far, in the order in which they failed.
func (v *Plain) Failures() []runlog.Event { return v.p.failures }

func (v *Plain) print(ln line) {
	var b strings.Builder
	fmt.Fprintf(&b, "%s  %s", ln.at.UTC().Format(time.TimeOnly), texts.JoinNonEmpty(" ", ln.verb, ln.name))
	if ln.kind != "" {
		b.WriteString(" (" + ln.kind + ")")
	}
	if ln.took != "" {
		b.WriteString(" in " + ln.took)
	}
	if ln.detail != "" {
		b.WriteString(": " + ln.detail)
	}
	if ln.logicalID != "" {
		b.WriteString("  [" + ln.logicalID + "]")
	}
	_, _ = fmt.Fprintln(v.to, b.String())
}

func (v *Plain) heartbeat(now time.Time) {
	ended, total := v.p.counts()
	flights := v.p.activeOps()
	if len(flights) == 0 && v.p.awaits != "" {
		_, _ = fmt.Fprintf(v.to, "%s  %s: still waiting for %s\n", now.UTC().Format(time.TimeOnly), Clean(v.title), v.p.awaits)
		return
	}

	var names []string
	for i, f := range flights {
		if i == heartbeatNames {
			names = append(names, fmt.Sprintf("and %d more", len(flights)-i))
			break
		}
		names = append(names, fmt.Sprintf("%s %s (%s)", f.verb, f.name, texts.JoinNonEmpty(", ", Elapsed(now.Sub(f.since)), f.transfer)))
	}
	text := fmt.Sprintf("%s  %s: still working, %d/%d done", now.UTC().Format(time.TimeOnly), Clean(v.title), ended, total)
	text = texts.JoinNonEmpty(", ", text, v.p.timeLeft(now))
	if len(names) > 0 {
		text += "; " + strings.Join(names, ", ")
	}
	_, _ = fmt.Fprintln(v.to, text)
	waiting := slices.DeleteFunc(flights, func(f *activeOp) bool { return f.waiting == "" })
	for _, f := range waiting[:min(len(waiting), heartbeatWaits)] {
		_, _ = fmt.Fprintf(v.to, "%*s  %s: %s\n", len(time.TimeOnly), "", f.name, f.waiting)
	}
}
