package plan

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// MaxItems is the maximum number of operations in one wave (a set of operations that start together). A wave becomes the items of a Step
// Functions Map state, whose input must stay well under 256 KiB.
const MaxItems = 200

// MapWidth is how many operations the Step Functions Map state works on at once.
const MapWidth = 40

// Status says how far an operation has got, such as running or failed. The function Next uses it to choose what runs next.
type Status string

// These constants are the statuses of an operation. An operation that has no recorded state yet counts as waiting.
const (
	StatusWaiting   Status = ""
	StatusRunning   Status = "running" // The operation has started. It is polled or retried at the time OpState.NotBefore.
	StatusSucceeded Status = "succeeded"
	// The operation has failed for good. An operation that will be retried has StatusRunning instead.
	StatusFailed  Status = "failed"
	StatusSkipped Status = "skipped"
)

// Ended reports whether nothing more will happen to the operation.
func (s Status) Ended() bool {
	return s == StatusSucceeded || s == StatusFailed || s == StatusSkipped
}

// OpState is the state of one operation.
type OpState struct {
	Status Status
	// NotBefore is the earliest useful time for the next poll. Zero means now.
	NotBefore time.Time
	// Patient is true if the worker that polls the operation can itself sleep until NotBefore. The operation may then be handed to that
	// worker before its poll is due.
	Patient bool
}

// Options control how Next chooses the operations to start and poll.
type Options struct {
	// Now is the current time. A poll is due once its NotBefore is reached.
	Now time.Time
	// Concurrency limits how many operations are in progress at once, counting both new and running ones. It has no effect if it is 0 or at
	// least MapWidth. The concurrency of the Step Functions Map state is then the only limit.
	Concurrency int
	// KeepGoing makes the run continue after a failure, with the operations that don't depend on the failed one. The cleanup and rollback
	// phases always continue, because skipping their operations would leave resources behind.
	KeepGoing bool
	// Ahead is how early an operation may be given to a worker, before its next poll is due. It applies only if that worker can itself
	// sleep until the poll is due (OpState.Patient).
	Ahead time.Duration
	// Stop prevents new operations from starting in any phase. Running operations are polled until they end, and the rest are then skipped.
	Stop bool
	// Delays postpones operations that are otherwise ready. It may be nil.
	Delays Delays
}

// Delays holds back operations that are otherwise ready.
type Delays interface {
	// NotBefore returns the earliest start of an operation.
	NotBefore(Operation) time.Time
}

// Wave is the result of Next: the operations to start, poll and skip now.
type Wave struct {
	// Start lists the operations to start, and Poll lists the running operations to continue. Together they have at most MaxItems entries. In
	// each list, the operations with the most dependents come first, and ties are in plan order.
	Start []string
	Poll  []string
	// Skip lists the operations that will never run, in plan order. Either a dependency has failed or was skipped, or the run is ending
	// early.
	Skip []string
	// Because maps each skipped operation to the ID of the failed operation that caused the skip, if any.
	Because map[string]string
	// Stopped has the operations in Skip that are skipped only because the run ended early. None of their dependencies has failed.
	Stopped map[string]bool
	// Wait is how long to wait until a poll is due, when there is nothing else to do and Done is false.
	Wait time.Duration
	// Waiting counts the operations that have not started and are not in Start, Poll or Skip. They may still start in a later wave. The count
	// is 0 once nothing new will start.
	Waiting int
	// Delayed counts the operations that would be ready if Options.Delays did not hold them back.
	Delayed int
	// Done is true if nothing is running and nothing more will start. The caller still has to record the operations in Skip as skipped.
	Done bool
	// Failed is true if an operation has failed.
	Failed bool
}

// Next chooses the next wave: every operation that can make progress now. It is a pure function of the plan and its arguments, so
// repeating a decision gives the same result.
//
// An operation is ready when everything in its DependsOn has succeeded and everything in its After has ended. A cleanup operation also
// needs every forward operation to have succeeded, and an operation of a rollback needs the earlier passes to have ended.
// After a failure in the forward phase (unless Options.KeepGoing is set), or with Options.Stop, nothing new starts and the running
// operations are polled until they end. An operation that depends on itself or on something outside the plan is skipped, so a run
// always terminates.
//
// Next takes O(V+E) for V operations with E dependencies. NewOrder takes O(V·E/64), which is about 20 ms for 10,000 operations.
func (o *Order) Next(states map[string]OpState, opts Options) Wave {
	p := o.plan
	n := newChoice(o, states)
	var w Wave
	w.Failed = n.failed
	stopped := n.forwardFailed && !opts.KeepGoing || opts.Stop

	var soonest time.Time
	due := func(at time.Time) bool {
		if at.After(opts.Now) && (soonest.IsZero() || at.Before(soonest)) {
			soonest = at
		}
		return !at.After(opts.Now)
	}
	n.spreadFailures()
	pass := n.currentPass()
	for i := range p.Operations {
		op := &p.Operations[i]
		switch {
		case n.blocked[i]:
			w.skip(op.ID, n.cause[i])
		case n.status[i] != StatusWaiting || opts.Stop:
		case op.Phase == PhaseCleanup && n.forwardFailed:
			// A create or update has failed, so this cleanup operation must not run. It is marked as skipped below, once all other
			// operations have ended.
		case stopped && op.Phase == PhaseForward:
		case n.pass[i] > pass || !n.ready(i):
		case opts.Delays == nil || due(opts.Delays.NotBefore(*op)):
			w.Start = append(w.Start, op.ID)
		default:
			w.Delayed++
		}
	}
	running := 0
	var early []string
	for i := range p.Operations {
		if n.status[i] != StatusRunning {
			continue
		}
		op := &p.Operations[i]
		running++
		at := states[op.ID].NotBefore
		if due(at) {
			w.Poll = append(w.Poll, op.ID)
			continue
		}
		if states[op.ID].Patient && at.Sub(opts.Now) <= opts.Ahead {
			early = append(early, op.ID)
		}
	}
	// If the Step Functions Map state has room, also include the operations whose next poll is not due yet. Their workers sleep until it is
	// due. That is faster than a wait in the state machine, which can wait only for whole seconds.
	if len(w.Start)+len(w.Poll)+len(early) <= MapWidth {
		w.Poll = append(w.Poll, early...)
	}
	if running == 0 && len(w.Start) == 0 && w.Delayed == 0 {
		// Operations that are still waiting will never run: the run has failed or was stopped, or the plan is invalid.
		w.Done = true
		w.Stopped = map[string]bool{}
		for i, op := range p.Operations {
			if n.status[i] == StatusWaiting && !n.blocked[i] {
				w.Stopped[op.ID] = true
				if opts.Stop {
					w.skip(op.ID, "")
					continue
				}
				w.skip(op.ID, n.firstFailed)
				w.Failed = true
			}
		}
		w.inPlanOrder(n)
		return w
	}
	n.limit(&w, running, opts)
	for i := range p.Operations {
		if n.status[i] == StatusWaiting && !n.blocked[i] {
			w.Waiting++
		}
	}
	w.Waiting -= len(w.Start)
	if stopped {
		w.Waiting = 0
	}
	if len(w.Start) == 0 && len(w.Poll) == 0 {
		w.Wait = soonest.Sub(opts.Now)
	}
	return w
}

func (w *Wave) skip(id, because string) {
	w.Skip = append(w.Skip, id)
	if because == "" {
		return
	}
	if w.Because == nil {
		w.Because = map[string]string{}
	}
	w.Because[id] = because
}

func (w *Wave) inPlanOrder(n *choice) {
	slices.SortFunc(w.Skip, func(a, b string) int { return n.index[a] - n.index[b] })
}

// choice holds the working data with which one call of Next chooses the operations to run. Its slices have one element for each operation,
// in plan order.
type choice struct {
	*Order
	status []Status
	// blocked is true for each waiting operation that will never run.
	blocked []bool
	// cause has, for each blocked operation, the ID of the failed operation that blocks it.
	cause []string
	// failed is true if any operation has failed. The other two fields describe the forward phase, which creates and updates resources.
	// forwardFailed is true if an operation in that phase has failed or was skipped. forwardDone is true if all of them have succeeded.
	failed, forwardFailed, forwardDone bool
	firstFailed                        string
}

func newChoice(o *Order, states map[string]OpState) *choice {
	size := len(o.plan.Operations)
	n := &choice{Order: o, status: make([]Status, size), blocked: make([]bool, size), cause: make([]string, size), forwardDone: true}
	for i := range o.plan.Operations {
		op := &o.plan.Operations[i]
		n.status[i] = states[op.ID].Status
		if n.status[i] == StatusFailed {
			n.failed = true
			n.firstFailed = cmp.Or(n.firstFailed, op.ID)
		}
		if op.Phase == PhaseForward {
			n.forwardFailed = n.forwardFailed || n.status[i] == StatusFailed || n.status[i] == StatusSkipped
			n.forwardDone = n.forwardDone && n.status[i] == StatusSucceeded
		}
	}
	return n
}

// ready reports whether an operation may start. Everything in its DependsOn must have succeeded, and everything in its After must have
// ended. An operation in the cleanup phase also waits until all creates and updates (the forward phase) have succeeded.
func (n *choice) ready(i int) bool {
	if n.plan.Operations[i].Phase == PhaseCleanup && !n.forwardDone {
		return false
	}
	for _, d := range n.needs[i] {
		if d == unknown || n.status[d] != StatusSucceeded {
			return false
		}
	}
	for _, d := range n.after[i] {
		// An operation that will never run counts as ended.
		if d != unknown && !n.status[d].Ended() && !n.blocked[d] {
			return false
		}
	}
	return true
}

// currentPass returns the lowest Pass of the operations that are running or may still run.
func (n *choice) currentPass() int {
	pass := math.MaxInt
	for i := range n.plan.Operations {
		if !n.status[i].Ended() && !n.blocked[i] {
			pass = min(pass, n.pass[i])
		}
	}
	return pass
}

// spreadFailures marks the waiting operations that will never run. Those are the operations that depend, directly or indirectly, on a
// failed or skipped operation.
func (n *choice) spreadFailures() {
	var queue []int
	for i, s := range n.status {
		if s == StatusFailed {
			n.cause[i] = n.plan.Operations[i].ID
			queue = append(queue, i)
		}
	}
	for i, s := range n.status {
		if s == StatusSkipped {
			queue = append(queue, i)
		}
	}
	for len(queue) > 0 {
		i := queue[0]
		queue = queue[1:]
		for _, d := range n.dependents[i] {
			if n.status[d] == StatusWaiting && !n.blocked[d] {
				n.blocked[d] = true
				n.cause[d] = n.cause[i]
				queue = append(queue, d)
			}
		}
	}
}

// limit sorts the operations that w would start and poll, and drops those that exceed the limits. The operation with the most dependents
// comes first. In a tie, polling a running operation comes before starting a new one, because a poll may finish work that is in progress.
func (n *choice) limit(w *Wave, running int, opts Options) {
	rank := n.ranks()
	type candidate struct {
		at   int
		poll bool
	}
	all := make([]candidate, 0, len(w.Start)+len(w.Poll))
	for _, id := range w.Poll {
		all = append(all, candidate{n.index[id], true})
	}
	for _, id := range w.Start {
		all = append(all, candidate{n.index[id], false})
	}
	slices.SortStableFunc(all, func(a, b candidate) int {
		if c := cmp.Compare(rank[b.at], rank[a.at]); c != 0 {
			return c
		}
		if a.poll != b.poll {
			if a.poll {
				return -1
			}
			return 1
		}
		return a.at - b.at
	})
	starts := MaxItems
	if opts.Concurrency > 0 && opts.Concurrency < MapWidth {
		starts = max(0, opts.Concurrency-running)
	}
	w.Start = nil
	w.Poll = nil
	for _, c := range all {
		id := n.plan.Operations[c.at].ID
		switch {
		case len(w.Start)+len(w.Poll) == MaxItems:
			return
		case c.poll:
			w.Poll = append(w.Poll, id)
		case len(w.Start) < starts:
			w.Start = append(w.Start, id)
		}
	}
}
