package timeleft

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

const (
	// patience is how long a run is followed before any history is read: a short one costs no request.
	patience = 2 * time.Second
	// leeway, and a quarter of its earlier time, is what an operation may take more before it is called slow.
	leeway = 5 * time.Second
)

// Estimate is what is known of the rest of a run. The zero Estimate knows nothing.
type Estimate struct {
	Left time.Duration
	// AtLeast: something is left that history does not know.
	AtLeast bool
	// Slow: something in flight has taken clearly longer than it did before.
	Slow bool
}

// Forecast follows a run as a renderer does. Its methods are called from one goroutine, and only Finish waits.
type Forecast struct {
	log Log
	// left are the operations that have not ended, with their start where they are in flight; ended are the others.
	left  map[Operation]time.Time
	ended map[Operation]bool
	// blind: the plan is not known, or not all of it. derailed: the run does not go by it any more.
	blind, derailed bool

	since time.Time
	// asked has the stacks with work, and whether their history was asked for.
	asked   map[runlog.StackRef]bool
	reading chan []timings
	stop    context.CancelFunc
	earlier timings
}

// New makes the forecast of a run that carries out these plans. Without plans it knows the stacks that have begun.
func New(log Log, plans []plan.StackView) *Forecast {
	f := &Forecast{
		log: log, blind: len(plans) == 0,
		left: map[Operation]time.Time{}, ended: map[Operation]bool{}, asked: map[runlog.StackRef]bool{}, earlier: timings{},
	}
	for _, v := range plans {
		f.blind = f.blind || v.Undecided != ""
		for _, c := range v.Changes {
			if kept := c.Retain && c.Action == diff.ActionDelete; c.Action != diff.ActionNone && !c.Speculative && !kept {
				f.await(Operation{Stack: v.Stack, Account: v.Account, Region: v.Region, LogicalID: c.LogicalID, Type: c.Type, Action: string(c.Action)}, time.Time{})
			}
		}
	}
	return f
}

// await notes an operation that has not ended, and its stack.
func (f *Forecast) await(op Operation, began time.Time) {
	f.left[op] = began
	if _, known := f.asked[op.stack()]; !known {
		f.asked[op.stack()] = false
	}
}

// Events takes the run's new events.
func (f *Forecast) Events(list []runlog.Event) {
	for _, e := range list {
		for stack := range f.asked {
			if e.Account == "" && stack.Name == e.Stack && stack.Region == e.Region {
				e.Account = stack.Account // a control plane of release 0.2.0 leaves it out
			}
		}
		switch op := operationOf(e); e.Type {
		case runlog.Planned, runlog.PlannedMore:
			if f.blind && e.Stack != "" && e.Outline != nil {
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
			f.derailed = true
		case runlog.RunFinished:
			maps.DeleteFunc(f.left, func(o Operation, _ time.Time) bool { return o.stack() == op.stack() })
			delete(f.asked, op.stack())
		}
	}
}

// expect adds what a stack's run has announced.
func (f *Forecast) expect(op Operation, planned []runlog.PlannedOp) {
	for _, p := range planned {
		op.LogicalID, op.Type, op.Action = p.LogicalID, p.Type, p.Action
		if _, known := f.left[op]; !known && !f.ended[op] {
			f.await(op, time.Time{})
		}
	}
}

// Tick has history read in the background, one stack at a time.
func (f *Forecast) Tick(now time.Time) {
	if f.since.IsZero() {
		f.since = now
	}
	select {
	case runs := <-f.reading:
		f.stop()
		f.reading = nil
		f.learn(runs)
	default:
	}
	if f.reading != nil || f.derailed || now.Sub(f.since) < patience {
		return
	}
	for stack, asked := range f.asked {
		if !asked {
			ctx, stop := context.WithCancel(context.Background())
			reading := make(chan []timings, 1)
			f.asked[stack], f.reading, f.stop = true, reading, stop
			go func() { reading <- history(ctx, f.log, stack) }()
			return
		}
	}
}

// Finish ends the reading: the log may be closed after it.
func (f *Forecast) Finish() {
	if f.reading != nil {
		f.stop()
		<-f.reading
		f.reading = nil
	}
}

// learn takes each timing from the run that is most like this one, and among equals from the newest.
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

// Estimate is the longest rest of what is in flight, and what the waiting operations took beyond that. It costs O(n log n).
func (f *Forecast) Estimate(now time.Time) Estimate {
	if f.derailed {
		return Estimate{}
	}
	e := Estimate{AtLeast: f.blind}
	var flying, waiting []interval
	for op, began := range f.left {
		t, known := f.earlier[op]
		if !known {
			t, known = f.earlier[op.kind()]
			e.AtLeast = e.AtLeast || !known || began.IsZero() // its place in the order is not known
		}
		switch took, gone := t.end.Sub(t.start), now.Sub(began); {
		case !known:
		case began.IsZero():
			waiting = append(waiting, interval{t.free, t.end})
		case gone < took:
			flying = append(flying, interval{t.start.Add(gone), t.end})
			e.Left = max(e.Left, took-gone)
		case gone > took+took/4+leeway:
			e.Slow, e.AtLeast = true, true
		}
	}
	e.Left += covered(append(waiting, flying...)) - covered(flying)
	return e
}
