package main

import (
	"fmt"
	"io"
	"slices"
	"sync"
	"time"
)

// These are the kinds of spans. The span of an AWS request uses the service name as its kind.
const (
	spanCommand    = "command"
	spanExecution  = "execution"
	spanTransition = "transition"
	spanInvocation = "invocation"
	spanHandler    = "handler"
)

// These constants name the actors in a trace. caller is the process that runs the CLI command. Each Lambda instance is an actor too, with a
// name such as "planner#2".
const (
	caller        = "caller"
	stepFunctions = "states"
)

// span is a timed activity in a trace, such as a request or an execution.
type span struct {
	start, end        time.Time
	actor, kind, what string
	// items is the number of items in a DynamoDB transaction, and 0 for anything else.
	items int
	// bytes is the size of a request's body.
	bytes int
}

// trace collects spans. It is safe for concurrent use.
type trace struct {
	mu    sync.Mutex
	spans []span
}

// add records a span that ends now.
func (t *trace) add(s span) {
	s.end = time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.spans = append(t.spans, s)
}

// take removes and returns all spans, in the order in which they started.
func (t *trace) take() []span {
	t.mu.Lock()
	defer t.mu.Unlock()
	spans := t.spans
	t.spans = nil
	slices.SortStableFunc(spans, func(a, b span) int {
		if a.start.Equal(b.start) {
			return b.end.Compare(a.end)
		}
		return a.start.Compare(b.start)
	})
	return spans
}

// printSpans prints the start and the duration of each span in milliseconds.
func printSpans(w io.Writer, began time.Time, spans []span) {
	for _, s := range spans {
		fmt.Fprintf(w, "%7d %6d  %-15s %-10s %s\n", s.start.Sub(began).Milliseconds(), s.end.Sub(s.start).Milliseconds(), s.actor, s.kind, s.what)
	}
}

// covered returns the total time during which at least one matching span was active, up to the given end time. The spans must be sorted by
// start time.
func covered(spans []span, end time.Time, matches func(span) bool) time.Duration {
	var sum time.Duration
	var reached time.Time
	for _, s := range spans {
		from := s.start
		to := s.end
		if from.Before(reached) {
			from = reached
		}
		if to.After(end) {
			to = end
		}
		if to.After(from) && matches(s) {
			sum += to.Sub(from)
			reached = to
		}
	}
	return sum
}
