package plan

import (
	"cmp"
	"slices"
	"time"
)

// MaxItems is the most operations in one wave: the items of the state machine's Map, whose input must stay
// well under 256 KiB.
const MaxItems = 200

// MapWidth is how many items of a wave the state machine works on at once.
const MapWidth = 40

// Status is where an operation stands, as Next sees it.
type Status string

// The statuses. An operation without a state is waiting.
const (
	StatusWaiting   Status = ""
	StatusRunning   Status = "running" // begun, and to be polled (or tried again) from NotBefore on
	StatusSucceeded Status = "succeeded"
	StatusFailed    Status = "failed" // for good: an attempt that is to be repeated is running
	StatusSkipped   Status = "skipped"
)

// Ended reports whether nothing more will happen to the operation.
func (s Status) Ended() bool {
	return s == StatusSucceeded || s == StatusFailed || s == StatusSkipped
}

// OpState is the state of one operation.
type OpState struct {
	Status Status
	// NotBefore is the earliest useful moment for the next poll. Zero means now.
	NotBefore time.Time
	// Patient: whoever goes on with the operation waits for that moment.
	Patient bool
}

// Options tune the choice of a wave.
type Options struct {
	// Now is the present; polls are due from their NotBefore on.
	Now time.Time
	// Concurrency, when it is below MapWidth, caps the operations in flight: those of the wave and those
	// that are running. 0, and anything from MapWidth up, leaves it to the Map.
	Concurrency int
	// KeepGoing starts what does not depend on a failure although something has failed. Cleanup and
	// rollback always go on: what they leave out stays behind.
	KeepGoing bool
	// Ahead is how long before its next poll a patient operation is taken along in a wave.
	Ahead time.Duration
	// Stop begins nothing, in any phase: what runs is polled to its end, and the rest is skipped then.
	Stop bool
	// Delays may be nil.
	Delays Delays
}

// Delays holds back operations that are otherwise ready.
type Delays interface {
	// NotBefore returns the earliest start of an operation.
	NotBefore(Operation) time.Time
}

// Wave is what to do now.
type Wave struct {
	// Start are operations to begin, Poll ones to continue; together at most MaxItems, each list by the
	// number of operations that wait for it (most first), ties in plan order.
	Start []string
	Poll  []string
	// Skip are operations that will never run, in plan order: what they depend on has failed or is skipped,
	// or the run ends after a failure. Because gives the id of the failed operation behind each, where one is.
	Skip    []string
	Because map[string]string
	// Stopped are those of Skip that depend on nothing that has failed: the run has ended before their turn.
	Stopped map[string]bool
	// Wait is how long to wait until a poll is due, when there is nothing else to do and Done is false.
	Wait time.Duration
	// Waiting counts the operations that have not begun and are in no list: what the work in flight may
	// still unblock. 0 once nothing new will start.
	Waiting int
	// Delayed counts those of them that only wait for Options.Delays.
	Delayed int
	// Done: nothing is running and nothing more will start, once Skip is recorded.
	Done bool
	// Failed: an operation has failed.
	Failed bool
}

// Next chooses the next wave: everything that can make progress now. It is a pure function of the plan and
// the states, so a repeated decision is the same decision.
//
// An operation is ready when all it depends on has succeeded and all it comes after has ended; one of the cleanup phase also needs every
// operation of the forward phase to have succeeded. After a failure in the forward phase nothing new starts,
// and what runs is polled to its end; so it is for a run that is stopped. An operation that can never run, because it depends on something that
// is not in the plan or on itself, is skipped: Next always comes to an end.
//
// It takes O(V·E/64) for a plan of V operations with E dependencies: 10,000 operations in about 20 ms. An Order that is kept takes
// O(V+E).
func Next(p Plan, states map[string]OpState, opts Options) Wave {
	return NewOrder(p).Next(states, opts)
}

// Next is the function Next for the plan of this order.
func (o *Order) Next(states map[string]OpState, opts Options) Wave {
	p, n := o.plan, newChoice(o, states)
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
	for i := range p.Operations {
		op := &p.Operations[i]
		switch {
		case n.blocked[i]:
			w.skip(op.ID, n.cause[i])
		case n.status[i] != StatusWaiting || opts.Stop:
		case op.Phase == PhaseCleanup && n.forwardFailed:
			// Decided below: the cleanup is out of the question, but not before the rest has ended.
		case stopped && op.Phase == PhaseForward:
		case !n.ready(i):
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
	// Where nothing else is due, whoever polls them is back sooner than a wait of whole seconds.
	if len(w.Start)+len(w.Poll)+len(early) <= MapWidth {
		w.Poll = append(w.Poll, early...)
	}
	if running == 0 && len(w.Start) == 0 && w.Delayed == 0 {
		// Whatever still waits will never run: the run has failed, or the plan is not one.
		w.Done, w.Stopped = true, map[string]bool{}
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

// choice is the working memory of one decision, by position in the plan.
type choice struct {
	*Order
	status []Status
	// blocked: waiting, and never to run; cause is the failed operation behind it.
	blocked []bool
	cause   []string
	// failed: anything has; forwardFailed: something of the forward phase has, or was skipped; forwardDone:
	// all of it has succeeded.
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

// ready reports whether everything that the operation waits for has succeeded, or has ended where that is enough.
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
		// What will never run is as good as ended.
		if d != unknown && !n.status[d].Ended() && !n.blocked[d] {
			return false
		}
	}
	return true
}

// spreadFailures marks every waiting operation that depends, directly or not, on one that has failed or is
// skipped.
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
				n.blocked[d], n.cause[d] = true, n.cause[i]
				queue = append(queue, d)
			}
		}
	}
}

// limit orders the lists and cuts them: what most operations wait for comes first, and at equal rank a poll
// before a start, since it may end what is begun.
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
	w.Start, w.Poll = nil, nil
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
