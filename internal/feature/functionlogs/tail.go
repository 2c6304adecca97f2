// Package functionlogs finds the log groups of a stack's Lambda functions and follows them, for `slipway watch`.
package functionlogs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// groupPollInterval is the minimum time between two requests for one group, as in the CDK CLI.
	groupPollInterval = 2 * time.Second
	// requestEvery is the minimum time between any two requests. It stays within the lowest FilterLogEvents quota, five requests a second
	// (https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/cloudwatch_limits_cwl.html).
	requestEvery = 200 * time.Millisecond
	// maxEventDelay is how late a log event may reach CloudWatch Logs and still be shown. Events can arrive out of order, because each
	// instance of a Lambda function delivers its events independently.
	maxEventDelay = 30 * time.Second
)

// Event is one log event. Its message is the text that the function logged.
type Event struct {
	ID      string
	Time    time.Time
	Message string
}

// Reader returns the events of a log group since the given time, oldest first. The boolean result is true if later events remain to be
// read. A group that does not exist has no events. If the request is denied, the error wraps ErrDenied.
type Reader func(ctx context.Context, group string, since time.Time) (events []Event, more bool, err error)

// ErrDenied means that the credentials may not read a log group.
var ErrDenied = errors.New("logs:FilterLogEvents is denied")

// Tail follows log groups. It remembers its position in each group, so it can be stopped during a deploy and misses nothing. Its methods
// must not be called concurrently.
type Tail struct {
	Clock clock.Clock
	// Show is called once for each event, with the label of the event's log group.
	Show func(label string, e Event)
	// Warn reports a problem. It is called only once for each kind of problem in each stack.
	Warn func(diag.Diagnostic)

	groups []*group
	warned map[problem]bool
}

// group is a followed log group.
type group struct {
	stack       runlog.StackRef
	name, label string
	read        Reader
	// since is the start time for the next request.
	since time.Time
	// seen maps the IDs of events that were already shown to their timestamps. The next request returns them again, and they are skipped.
	seen map[string]time.Time
	// denied is true if AWS denied access to the log group. The group is then not polled again until the next deploy.
	denied bool
}

type problem struct {
	stack  runlog.StackRef
	denied bool
}

// Set replaces the log groups that are followed for a stack. labels is the map that Groups returns. A newly added group is followed
// starting at the given time.
func (t *Tail) Set(stack runlog.StackRef, labels map[string]string, read Reader, since time.Time) {
	t.groups = slices.DeleteFunc(t.groups, func(g *group) bool { return g.stack == stack && labels[g.name] == "" })
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		i := slices.IndexFunc(t.groups, func(g *group) bool {
			return g.name == name && g.stack.Account == stack.Account && g.stack.Region == stack.Region
		})
		if i < 0 {
			i = len(t.groups)
			t.groups = append(t.groups, &group{stack: stack, name: name, since: since, seen: map[string]time.Time{}})
		}
		g := t.groups[i]
		g.label = labels[name]
		g.read = read
		g.denied = false
		if g.stack != stack {
			// Functions of several stacks write to this log group, so label it with its own name instead of a function's name.
			g.label = name
		}
	}
}

// Follow shows new events until ctx ends.
func (t *Tail) Follow(ctx context.Context) {
	for len(t.groups) > 0 {
		began := t.Clock.Now()
		for _, g := range t.groups {
			if g.denied {
				continue
			}
			t.poll(ctx, g)
			if t.Clock.Sleep(ctx, requestEvery) != nil {
				return
			}
		}
		if t.Clock.Sleep(ctx, max(groupPollInterval-t.Clock.Now().Sub(began), 0)) != nil {
			return
		}
	}
}

// poll shows the new events of one group.
func (t *Tail) poll(ctx context.Context, g *group) {
	next := t.Clock.Now().Add(-maxEventDelay)
	events, more, err := g.read(ctx, g.name, g.since)
	if err != nil {
		if ctx.Err() == nil {
			g.denied = errors.Is(err, ErrDenied)
			t.warn(g, err)
		}
		return
	}
	equal := map[Event]int{}
	for _, e := range events {
		if e.ID == "" {
			// Some emulators send no ID. A response begins at a whole millisecond, so equal events have the same number in every response.
			equal[e]++
			e.ID = fmt.Sprintf("%d %d %s", e.Time.UnixMilli(), equal[e], e.Message)
		}
		if _, shown := g.seen[e.ID]; !shown {
			g.seen[e.ID] = e.Time
			t.Show(g.label, e)
		}
	}
	if more {
		// More events remain, so start the next request at the time of the last event. Advance by at least a millisecond, to guarantee
		// progress. Normally a request goes back in time to catch late events, but that would keep a busy log group from catching up.
		next = g.since
		if len(events) > 0 {
			next = slices.MaxFunc([]time.Time{events[len(events)-1].Time, g.since.Add(time.Millisecond)}, time.Time.Compare)
		}
	}
	if next.After(g.since) {
		g.since = next.Truncate(time.Millisecond)
		maps.DeleteFunc(g.seen, func(_ string, at time.Time) bool { return at.Before(g.since) })
	}
}

func (t *Tail) warn(g *group, err error) {
	p := problem{g.stack, g.denied}
	if t.warned[p] {
		return
	}
	if t.warned == nil {
		t.warned = map[problem]bool{}
	}
	t.warned[p] = true
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "logs_unreadable", Stack: g.stack.Name, Summary: "the logs of " + g.label + " can't be read", Detail: err.Error(),
		Next: "The watch goes on and tries again. --no-logs turns the logs off.",
	}
	if g.denied {
		d.Next = "Allow logs:FilterLogEvents on the log groups of the stack's functions, or pass --no-logs. The watch goes on without these logs."
	}
	t.Warn(d)
}
