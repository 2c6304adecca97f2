// Package timeleft estimates the remaining time of a run from how long the same operations took in earlier runs of the same stacks.
//
// The package uses no dependency graph. Instead, the timestamps of an earlier run show which operations ran in parallel and which in
// sequence. The timestamps reflect dependencies, throttling and concurrency limits alike, and they also cover stacks that have not started
// yet. The estimate is how long the earlier run was busy with at least one of the operations that now remain. For example, two operations
// that ran from second 0 to 10 and from 5 to 20 give an estimate of 20 seconds.
package timeleft

import (
	"context"
	"slices"
	"sort"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Log reads earlier runs and their events. It is a subset of the run log, which stores the status and events of every run.
type Log interface {
	ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error)
	Events(ctx context.Context, runID, after string) ([]runlog.Event, error)
}

// These constants limit how much of a stack's history is read. The newest listedRuns runs are listed. Among those that changed something,
// at most readRuns have their events read.
const (
	listedRuns = 20
	readRuns   = 5
)

// Operation is one action of a run on a resource.
type Operation struct{ Stack, Account, Region, LogicalID, Type, Action string }

func operationOf(e runlog.Event) Operation {
	return Operation{Stack: e.Stack, Account: e.Account, Region: e.Region, LogicalID: e.LogicalID, Type: e.ResourceType, Action: e.Action}
}

func (o Operation) stack() addrs.StackRef {
	return addrs.StackRef{Account: o.Account, Region: o.Region, Name: o.Stack}
}

// kind returns o without its logical ID. The result stands for the same action on any resource of the same type in the stack.
func (o Operation) kind() Operation {
	o.LogicalID = ""
	return o
}

// timing holds three timestamps of an operation. free is when it could have started if the engine had no overhead. start is when it
// actually started, and end is when it succeeded.
type timing struct{ free, start, end time.Time }

// timings maps operations to their timestamps in an earlier run. Some keys have no logical ID, and mean for example "create any queue in
// this stack" (see Operation.kind). They are the fallback for a resource that has no entry of its own.
type timings map[Operation]timing

// timingsOf extracts the timings from the events of one run.
func timingsOf(events []runlog.Event) timings {
	runlog.InOrder(events)
	begun := timings{}
	done := timings{}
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
			t.end = e.Time
			ends = append(ends, e.Time)
			done[op], done[op.kind()] = t, t
		}
	}
	return done
}

// history reads the timings of a stack's earlier runs, newest first. It ignores read errors, which only make the estimate worse.
//
// With --direct, each event takes a request. So history leaves out the runs that have deleted nothing if onlyDeletes is true. If all runs
// were shorter than editDelay, this one most likely is too, and history first waits until late is closed.
func history(ctx context.Context, log Log, stack addrs.StackRef, onlyDeletes bool, late <-chan struct{}) (runs []timings) {
	headers, _ := log.ListRuns(ctx, runlog.Filter{Stack: stack, Limit: listedRuns})
	headers = slices.DeleteFunc(slices.Clone(headers), func(h runlog.Header) bool {
		c := h.Counts
		removed := c.Replaced + c.Deleted
		return h.Status != runlog.StatusClosed || c.Created+c.Updated+removed == 0 || (onlyDeletes && removed == 0)
	})
	headers = headers[:min(len(headers), readRuns)]
	long := func(h runlog.Header) bool { return h.FinishedAt.Sub(h.CreatedAt) >= editDelay }
	if len(headers) > 0 && !slices.ContainsFunc(headers, long) {
		select {
		case <-late:
		case <-ctx.Done():
			return nil
		}
	}
	for _, h := range headers {
		events, err := log.Events(ctx, h.RunID, "")
		if err != nil {
			break
		}
		events = slices.Clone(events)
		for i := range events {
			events[i].Account = stack.Account // events written by release 0.2.0 have no account
		}
		runs = append(runs, timingsOf(events))
	}
	return runs
}

// interval is a time span in an earlier run.
type interval struct{ from, to time.Time }

// covered returns the length of the union of the intervals.
func covered(list []interval) (sum time.Duration) {
	slices.SortFunc(list, func(a, b interval) int { return a.from.Compare(b.from) })
	var reached time.Time
	for _, i := range list {
		if i.from.After(reached) {
			reached = i.from
		}
		if i.to.After(reached) {
			sum += i.to.Sub(reached)
			reached = i.to
		}
	}
	return sum
}
