// Package timeleft tells how long a run will still take, from what the same operations took in earlier runs of the same stacks.
//
// It goes by no graph: an earlier run shows by its times what went side by side and what one after another, whether for dependencies,
// throttling or limits of concurrency, and also for stacks that have not begun. What is left takes as long as any of it was in flight then.
package timeleft

import (
	"context"
	"slices"
	"sort"
	"time"

	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Log is the part of a run log that history is read from.
type Log interface {
	ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error)
	Events(ctx context.Context, runID, after string) ([]runlog.Event, error)
}

// Of a stack's listedRuns newest runs, readRuns that have changed something are read.
const (
	listedRuns = 20
	readRuns   = 5
)

// Operation is one thing that a run does to a resource.
type Operation struct{ Stack, Account, Region, LogicalID, Type, Action string }

func operationOf(e runlog.Event) Operation {
	return Operation{Stack: e.Stack, Account: e.Account, Region: e.Region, LogicalID: e.LogicalID, Type: e.ResourceType, Action: e.Action}
}

func (o Operation) stack() runlog.StackRef {
	return runlog.StackRef{Account: o.Account, Region: o.Region, Name: o.Stack}
}

// kind stands for the same action on any resource of that type in the stack.
func (o Operation) kind() Operation {
	o.LogicalID = ""
	return o
}

// timing is when an operation could have begun, had the engine taken no time, when it did, and when it had succeeded.
type timing struct{ free, start, end time.Time }

// timings are those of operations and of their kinds.
type timings map[Operation]timing

// timingsOf reads the events of one run.
func timingsOf(events []runlog.Event) timings {
	runlog.InOrder(events)
	begun, done := timings{}, timings{}
	var ends []time.Time
	for _, e := range events {
		op := operationOf(e)
		t, known := begun[op]
		switch {
		case e.Type == runlog.OpStarted && !known:
			begun[op] = timing{free: e.Time, start: e.Time}
		case e.Type == runlog.OpDone && known:
			if before := sort.Search(len(ends), func(i int) bool { return ends[i].After(t.start) }); before > 0 {
				t.free = ends[before-1]
			}
			t.end, ends = e.Time, append(ends, e.Time)
			done[op], done[op.kind()] = t, t
		}
	}
	return done
}

// history reads the timings of a stack's earlier runs, the newest first. What can't be read is left out: it only costs a guess.
func history(ctx context.Context, log Log, stack runlog.StackRef) (runs []timings) {
	headers, _ := log.ListRuns(ctx, runlog.Filter{Stack: stack, Limit: listedRuns})
	for _, h := range headers {
		if c := h.Counts; h.Status != runlog.StatusClosed || c.Created+c.Updated+c.Replaced+c.Deleted == 0 {
			continue
		}
		events, err := log.Events(ctx, h.RunID, "")
		if err != nil {
			break
		}
		events = slices.Clone(events)
		for i := range events {
			events[i].Account = stack.Account // events of release 0.2.0 have none
		}
		if runs = append(runs, timingsOf(events)); len(runs) == readRuns {
			break
		}
	}
	return runs
}

// interval is a stretch of an earlier run.
type interval struct{ from, to time.Time }

// covered is how much time lies in at least one of the intervals.
func covered(list []interval) (sum time.Duration) {
	slices.SortFunc(list, func(a, b interval) int { return a.from.Compare(b.from) })
	var reached time.Time
	for _, i := range list {
		if i.from.After(reached) {
			reached = i.from
		}
		if i.to.After(reached) {
			sum, reached = sum+i.to.Sub(reached), i.to
		}
	}
	return sum
}
