package timeleft

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// historyDelay is how long to wait before reading the timings of earlier runs. A run that ends sooner causes no such requests.
	historyDelay = 2 * time.Second
	// editOperations is the number of operations up to which a run counts as small. A small run usually ends before an estimate is useful.
	editOperations = 5
	// editDelay is how long a small run (at most editOperations operations) waits before it reads the timings of earlier runs. Larger runs
	// wait for historyDelay.
	editDelay = 10 * time.Second
	// leeway is added to the threshold for a slow operation. An operation is slow once it has taken 25% longer than in an earlier run, plus
	// leeway. For example, one that took 20 seconds before is slow after 30 seconds.
	leeway = 5 * time.Second
)

// Estimate is the predicted remaining time of a run. The zero value means that nothing is known.
type Estimate struct {
	Left time.Duration
	// AtLeast is true if Left is only a lower bound, because the history doesn't cover all remaining work.
	AtLeast bool
	// Slow is true if an operation in flight has taken clearly longer than it did before.
	Slow bool
}

// Forecast estimates a run's remaining time. It receives the run's events in the same way as a views.Renderer. Its methods must be called
// from one goroutine, and only Finish blocks.
type Forecast struct {
	log Log
	// left maps each unfinished operation to its start time. The time is zero if the operation has not started.
	left map[Operation]time.Time
	// ended is the set of finished operations.
	ended map[Operation]bool
	// planUnknown is true if the planned changes of at least one stack are unknown. offPlan is true once an operation has failed, so that
	// the run no longer follows its plan.
	planUnknown, offPlan bool

	since time.Time
	// requested has an entry for each stack with remaining work. The value is true once the read of that stack's earlier runs has been
	// started.
	requested map[addrs.StackRef]bool
	reading   chan []timings
	stop      context.CancelFunc
	earlier   timings
	// late ends when the run has taken editDelay.
	late     context.Context
	markLate context.CancelFunc
}

// New returns a Forecast for a run that will make the changes in plans. If plans is empty, the estimate covers only the stacks whose deploy
// has started. The timings of earlier runs are read from log.
func New(log Log, plans []plan.StackView) *Forecast {
	f := &Forecast{
		log: log, planUnknown: len(plans) == 0,
		left: map[Operation]time.Time{}, ended: map[Operation]bool{}, requested: map[addrs.StackRef]bool{}, earlier: timings{},
	}
	f.late, f.markLate = context.WithCancel(context.Background())
	for _, v := range plans {
		f.planUnknown = f.planUnknown || v.Undecided != ""
		for _, c := range v.Changes {
			if kept := c.Retain && c.Action == diff.ActionDelete; c.Action != diff.ActionNone && !c.Speculative && !kept {
				f.await(Operation{Stack: v.Stack, Account: v.Account, Region: v.Region, LogicalID: c.LogicalID, Type: c.Type, Action: string(c.Action)}, time.Time{})
			}
		}
	}
	return f
}

// await adds op to the unfinished operations, and notes that the timings of its stack's earlier runs are needed. It does not block.
func (f *Forecast) await(op Operation, began time.Time) {
	f.left[op] = began
	if _, known := f.requested[op.stack()]; !known {
		f.requested[op.stack()] = false
	}
}

// Events updates the forecast with the run's new events.
func (f *Forecast) Events(list []runlog.Event) {
	for _, e := range list {
		switch op := operationOf(e); e.Type {
		case runlog.Planned, runlog.PlannedMore:
			if f.planUnknown && e.Stack != "" && e.Outline != nil {
				f.expect(op, e.Outline.Operations)
			}
		case runlog.OpStarted:
			if f.left[op].IsZero() && !f.ended[op] {
				f.await(op, e.Time)
			}
		case runlog.OpDone, runlog.OpSkip:
			delete(f.left, op)
			f.ended[op] = true
		case runlog.OpFail, runlog.AssetFailed:
			f.offPlan = true
		case runlog.RunFinished:
			maps.DeleteFunc(f.left, func(o Operation, _ time.Time) bool { return o.stack() == op.stack() })
			delete(f.requested, op.stack())
		}
	}
}

// expect adds a stack's planned operations to the remaining work, unless they are already known. The argument op identifies the stack.
func (f *Forecast) expect(op Operation, planned []runlog.PlannedOp) {
	for _, p := range planned {
		op.LogicalID = p.LogicalID
		op.Type = p.Type
		op.Action = string(p.Action)
		if _, known := f.left[op]; !known && !f.ended[op] {
			f.await(op, time.Time{})
		}
	}
}

// Tick is called periodically. It reads the timings of earlier runs in the background, one stack at a time.
func (f *Forecast) Tick(now time.Time) {
	if f.since.IsZero() {
		f.since = now
	}
	if now.Sub(f.since) >= editDelay {
		f.markLate()
	}
	select {
	case runs := <-f.reading:
		f.stop()
		f.reading = nil
		f.learn(runs)
	default:
	}
	delay := historyDelay
	if !f.planUnknown && len(f.left)+len(f.ended) <= editOperations {
		delay = editDelay
	}
	if f.reading != nil || f.offPlan || now.Sub(f.since) < delay {
		return
	}
	for stack, requested := range f.requested {
		if !requested {
			ctx, stop := context.WithCancel(context.Background())
			reading := make(chan []timings, 1)
			f.requested[stack] = true
			f.reading = reading
			f.stop = stop
			onlyDeletes := f.onlyDeletes(stack)
			go func() { reading <- history(ctx, f.log, stack, onlyDeletes, f.late.Done()) }()
			return
		}
	}
}

// onlyDeletes reports whether the plan is known, and has nothing but deletes left for a stack.
func (f *Forecast) onlyDeletes(stack addrs.StackRef) bool {
	for op := range f.left {
		if op.stack() == stack && op.Action != string(diff.ActionDelete) {
			return false
		}
	}
	return !f.planUnknown
}

// Finish cancels any background read of earlier runs, and waits until it has stopped. The Log that was passed to New may then be closed.
func (f *Forecast) Finish() {
	if f.reading != nil {
		f.stop()
		<-f.reading
		f.reading = nil
	}
}

// learn stores the timings of earlier runs in f.earlier. If several runs have a timing for an operation, it prefers the run that has the
// most operations in common with the remaining work. If that is a tie, it prefers the newer run.
func (f *Forecast) learn(runs []timings) {
	shared := func(run timings) (n int) {
		for op := range run {
			if _, left := f.left[op]; left {
				n++
			}
		}
		return n
	}
	slices.SortStableFunc(runs, func(a, b timings) int { return shared(b) - shared(a) })
	for _, run := range slices.Backward(runs) {
		maps.Copy(f.earlier, run)
	}
}

// Estimate predicts the remaining time of the run. It starts with the longest time that any operation in progress still needs. It then adds
// the time that the operations that have not started yet took in earlier runs. Time in which operations ran in parallel counts only once,
// and time in which they ran alongside an operation that is now in progress does not count. Estimate takes O(n log n) time.
func (f *Forecast) Estimate(now time.Time) Estimate {
	if f.offPlan {
		return Estimate{}
	}
	e := Estimate{AtLeast: f.planUnknown}
	var inFlight, waiting []interval
	for op, began := range f.left {
		t, known := f.earlier[op]
		if !known {
			t, known = f.earlier[op.kind()]
			// No earlier run has a timing for this resource. The timing of another resource of the same type can predict how long the
			// operation takes, but not when it starts. If it has not started, or no such timing exists, the estimate is only a lower bound.
			e.AtLeast = e.AtLeast || !known || began.IsZero()
		}
		switch took, elapsed := t.end.Sub(t.start), now.Sub(began); {
		case !known:
		case began.IsZero():
			waiting = append(waiting, interval{t.free, t.end})
		case elapsed < took:
			inFlight = append(inFlight, interval{t.start.Add(elapsed), t.end})
			e.Left = max(e.Left, took-elapsed)
		case elapsed > took+took/4+leeway:
			e.Slow = true
			e.AtLeast = true
		}
	}
	e.Left += covered(append(waiting, inFlight...)) - covered(inFlight)
	return e
}
