// Package functionlogs finds the log groups of deployed stacks, and reads their events for `slipway logs` and `slipway watch`.
//
// Sources lists a stack's resources, Select narrows them to a construct, Groups returns their log groups, and a Tail reads those.
package functionlogs

import (
	"container/heap"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

const (
	// pollInterval is the minimum time between two polls, as in the CDK CLI.
	pollInterval = 2 * time.Second
	// readEvery is the minimum time between any two reads. It stays within the lowest FilterLogEvents quota, five requests a second
	// (https://docs.aws.amazon.com/AmazonCloudWatch/latest/logs/cloudwatch_limits_cwl.html).
	readEvery = 200 * time.Millisecond

	// Events reach CloudWatch Logs late and out of order, because each function instance and each container delivers its own. Every poll
	// therefore reads the last usualDelay again. Reading the last maxDelay again is costly for a busy log group, so only one poll in each
	// recheckInterval does that.
	usualDelay      = 30 * time.Second
	maxDelay        = 5 * time.Minute
	recheckInterval = time.Minute
)

// Event is one log event. Its message is the text that was logged.
type Event struct {
	ID      string
	Time    time.Time
	Message string
	// Stream is the name of the log stream.
	Stream string
}

// Query selects the events of a log group since a time.
type Query struct {
	Group string
	Since time.Time
	// Stream limits the events to one log stream, and Pattern to those that match a filter pattern of CloudWatch Logs. Both may be empty.
	Stream, Pattern string
}

// Reader returns the events of a query, oldest first. The boolean result is true if later events remain to be read. The last event is then
// later than Query.Since, so that a read from that event's time makes progress. A group that does not exist has no events. If the request
// is denied, the error wraps ErrDenied.
type Reader func(ctx context.Context, q Query) (events []Event, more bool, err error)

var (
	// ErrDenied means that the credentials may not read a log group.
	ErrDenied = errors.New("logs:FilterLogEvents is denied")
	// ErrNoCredentials means that there are no usable credentials for a log group's account.
	ErrNoCredentials = errors.New("no credentials for the account")
	// ErrLogClass means that FilterLogEvents can't read the class of a log group, such as Infrequent Access.
	ErrLogClass = errors.New("logs:FilterLogEvents does not support the log class")
)

// GrantError is a denial that an administrator can end, by letting the user read the log group under the account's read-only role.
type GrantError struct {
	// Err wraps ErrDenied or ErrNoCredentials.
	Err error
	// Command is the administrator's command, without the flags for the log groups.
	Command diag.Command
}

// Error implements error.
func (e *GrantError) Error() string { return e.Err.Error() }

// Unwrap returns the denial.
func (e *GrantError) Unwrap() error { return e.Err }

// Line is an event with its origin.
type Line struct {
	Event
	// Label is the address of the resource that has logged the event, or else that of its log group.
	Label string
	Group Group
}

// Problem says that some log groups of a stack can't be read.
type Problem struct {
	Stack  addrs.StackRef
	Labels []string
	// Groups has the names of the log groups.
	Groups []string
	// Err is the error of the first of these log groups. All of them have the same kind of error.
	Err error
}

// kindOf returns ErrDenied, ErrNoCredentials or ErrLogClass for an error that a retry won't fix, and otherwise nil.
func kindOf(err error) error {
	for _, kind := range []error{ErrDenied, ErrNoCredentials, ErrLogClass} {
		if errors.Is(err, kind) {
			return kind
		}
	}
	return nil
}

// Tail reads log groups in polls. A poll merges the new events of all log groups in order of time, and holds one response of each group in
// memory. Each event is shown once, unless it reaches CloudWatch Logs more than maxDelay late. A late event is shown by the poll that finds
// it, and so may follow newer ones.
//
// A Tail remembers its position in each group, so it can be stopped during a deploy and misses nothing. Its methods must not be called
// concurrently.
type Tail struct {
	Clock clock.Clock
	// Show is called for each event. An error ends the reading.
	Show func(Line) error
	// Warn reports a problem. It is called only once for each kind of problem of a log group.
	Warn func(Problem)
	// Pattern is the Query.Pattern of all reads.
	Pattern string

	groups   []*position
	lastRead time.Time
}

// position is the progress of reading one log group.
type position struct {
	Group
	read Reader
	// floor is the earliest time that will be read again, and recent is the time at which an ordinary poll begins.
	floor, recent time.Time
	// rechecked is the start of the last complete poll that began at floor.
	rechecked time.Time
	// seen has the IDs and times of the events since floor that were already shown.
	seen map[string]time.Time
	// err is the error of the last poll. After one that a retry won't fix, the group is not read until the next call of Set.
	err    error
	warned map[error]bool
}

// Set replaces the log groups that are read. A new group is read from the given time, and the others keep their positions.
func (t *Tail) Set(groups []Group, reader func(addrs.StackRef) Reader, since time.Time) {
	known := map[groupKey]*position{}
	for _, p := range t.groups {
		known[p.key()] = p
	}
	since = since.Truncate(time.Millisecond)
	readers := map[addrs.StackRef]Reader{}
	t.groups = nil
	for _, g := range groups {
		p := known[g.key()]
		if p == nil {
			p = &position{floor: since, recent: since, seen: map[string]time.Time{}, warned: map[error]bool{}}
		}
		if readers[g.Stack] == nil {
			readers[g.Stack] = reader(g.Stack)
		}
		p.Group = g
		p.read = readers[g.Stack]
		p.err = nil
		t.groups = append(t.groups, p)
	}
}

// Unread returns the number of log groups that the last poll could not read.
func (t *Tail) Unread() (n int) {
	for _, p := range t.groups {
		if p.err != nil {
			n++
		}
	}
	return n
}

// ShortestPoll returns the time that the quota of CloudWatch Logs demands for one read of each log group. No event is shown before all
// groups have been read, because the events are shown in order.
func ShortestPoll(groups int) time.Duration { return time.Duration(groups) * readEvery }

// Print shows the events that exist now. It returns the error of ctx or of Show.
func (t *Tail) Print(ctx context.Context) error { return t.poll(ctx, false) }

// Follow shows events until ctx ends or Show fails, and returns that error. It returns nil once no log group is left that may be read.
func (t *Tail) Follow(ctx context.Context) error {
	for {
		began := t.Clock.Now()
		if err := t.poll(ctx, true); err != nil {
			return err
		}
		if !slices.ContainsFunc(t.groups, func(p *position) bool { return kindOf(p.err) == nil }) {
			return nil
		}
		if err := t.Clock.Sleep(ctx, max(pollInterval-t.Clock.Now().Sub(began), 0)); err != nil {
			return err
		}
	}
}

// cursor is one poll's pass through one log group.
type cursor struct {
	*position
	// began is the start of the poll, and recheck is true if the pass began at the group's floor.
	began   time.Time
	recheck bool
	// events have been read, but not yet shown. If more is true, the next read begins at next.
	events []Event
	more   bool
	next   time.Time
}

// poll shows the new events of all groups. If another poll follows, it leaves the events after its own start to that one, because the
// groups that were read first may still get earlier ones.
func (t *Tail) poll(ctx context.Context, another bool) error {
	began := t.Clock.Now()
	var open cursors
	for _, p := range t.groups {
		if kindOf(p.err) != nil {
			continue
		}
		p.err = nil
		c := &cursor{position: p, began: began, more: true, next: p.recent}
		if began.Sub(p.rechecked) >= recheckInterval {
			c.recheck = true
			c.next = p.floor
		}
		if t.fill(ctx, c) {
			heap.Push(&open, c)
		}
	}
	for len(open) > 0 && ctx.Err() == nil {
		c := open[0]
		if e := c.events[0]; !another || !e.Time.After(began) {
			if err := t.show(c.position, e); err != nil {
				return err
			}
		}
		c.events = c.events[1:]
		if t.fill(ctx, c) {
			heap.Fix(&open, 0)
		} else {
			heap.Pop(&open)
		}
	}
	if ctx.Err() == nil {
		t.warn()
	}
	return ctx.Err()
}

func (t *Tail) show(p *position, e Event) error {
	if _, shown := p.seen[e.ID]; shown {
		return nil
	}
	p.seen[e.ID] = e.Time
	if label, ok := p.labelOf(e.Stream); ok {
		return t.Show(Line{Event: e, Label: label, Group: p.Group})
	}
	return nil
}

// fill reads until the cursor has an event. It returns false at the end of the pass, and if a read fails.
func (t *Tail) fill(ctx context.Context, c *cursor) bool {
	for len(c.events) == 0 {
		// A pass ends at the start of its poll, because it might never reach the end of a busy log group.
		if !c.more || c.next.After(c.began) {
			c.finish()
			return false
		}
		c.advance(c.next)
		if c.err = t.Clock.Sleep(ctx, max(readEvery-t.Clock.Now().Sub(t.lastRead), 0)); c.err != nil {
			return false
		}
		t.lastRead = t.Clock.Now()
		if c.events, c.more, c.err = c.read(ctx, Query{Group: c.Name, Since: c.next, Pattern: t.Pattern}); c.err != nil {
			return false
		}
		identify(c.events)
		// The next read repeats the millisecond of the last event, because more events may have that time.
		c.next = c.next.Add(time.Millisecond)
		if len(c.events) > 0 {
			c.next = clock.Later(c.next, c.events[len(c.events)-1].Time)
		}
	}
	return true
}

// advance records that the pass has shown all events before a time, and forgets those that will not be read again.
func (c *cursor) advance(to time.Time) {
	if limit := c.began.Add(-maxDelay).Truncate(time.Millisecond); to.After(limit) {
		to = limit
	}
	if c.recheck && to.After(c.floor) {
		c.floor = to
		maps.DeleteFunc(c.seen, func(_ string, at time.Time) bool { return at.Before(to) })
	}
}

// finish records that the pass is complete.
func (c *cursor) finish() {
	c.advance(c.began)
	c.recent = clock.Later(c.floor, c.began.Add(-usualDelay).Truncate(time.Millisecond))
	if c.recheck {
		c.rechecked = c.began
	}
}

// identify gives an ID to each event without one, as some emulators send them. A response begins at a whole millisecond, so equal events
// get the same numbers in every response.
func identify(events []Event) {
	equal := map[Event]int{}
	for i, e := range events {
		if e.ID == "" {
			equal[e]++
			events[i].ID = fmt.Sprintf("%d %d %s %s", e.Time.UnixMilli(), equal[e], e.Stream, e.Message)
		}
	}
}

// warn reports the new problems of the last poll, once for each stack and kind of error.
func (t *Tail) warn() {
	var problems []Problem
	for _, p := range t.groups {
		kind := kindOf(p.err)
		if p.err == nil || p.warned[kind] {
			continue
		}
		p.warned[kind] = true
		i := slices.IndexFunc(problems, func(other Problem) bool { return other.Stack == p.Stack && errors.Is(kindOf(other.Err), kind) })
		if i < 0 {
			i = len(problems)
			problems = append(problems, Problem{Stack: p.Stack, Err: p.err})
		}
		problems[i].Labels = append(problems[i].Labels, p.Label)
		problems[i].Groups = append(problems[i].Groups, p.Name)
	}
	for _, problem := range problems {
		t.Warn(problem)
	}
}

// cursors is a heap.Interface whose first cursor has the oldest event.
type cursors []*cursor

func (h cursors) Len() int      { return len(h) }
func (h cursors) Swap(i, j int) { h[i], h[j] = h[j], h[i] }

func (h cursors) Less(i, j int) bool {
	if order := h[i].events[0].Time.Compare(h[j].events[0].Time); order != 0 {
		return order < 0
	}
	return h[i].Name < h[j].Name
}

func (h *cursors) Push(x any) {
	c, _ := x.(*cursor)
	*h = append(*h, c)
}

func (h *cursors) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
