package executor

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/providers/parentlock"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const (
	// lookahead is how many siblings may have begun and not yet written. They record their intents and make their lookups while another
	// one writes, so that the parent is never idle. They still write after a failure or a cancellation.
	lookahead = 4
	// stopCheck is the time between two checks whether further siblings may begin.
	stopCheck = time.Second
)

// withParentLock returns the context in which an operation's provider takes turns with its siblings.
func (e Executor) withParentLock(ctx context.Context, o Invocation, input runstore.OperationInput) context.Context {
	parent := input.Parent()
	if parent == "" {
		return ctx
	}
	return e.AtWork.parents.Bind(ctx, o.RunID+" "+parent, o.hasWritten)
}

// hasWritten lets the next sibling begin.
func (o Invocation) hasWritten() {
	if o.written != nil {
		o.written()
	}
}

// startInTurn makes the first call of an operation. An SDK provider takes the parent's lock itself. The writes of a Cloud Control handler
// can't be seen, so the lock covers the request that starts the handler.
func startInTurn(ctx context.Context, c *providerCall) (provider.Progress, error) {
	if c.byCloudControl {
		defer parentlock.Take(ctx)()
	}
	return start(ctx, c.provider, c.input.Operation.Action, c.request())
}

// siblingRun is one provisioner's execution of the siblings of a wave.
type siblingRun struct {
	Executor
	end *waveEnding
	// ahead has a token for each sibling that has yet to write, and inFlight one for each that has not returned.
	ahead, inFlight chan struct{}
	all             sync.WaitGroup

	mu sync.Mutex
	// done has the entries of the siblings that have returned, and final says which siblings have ended for good.
	done  []runlog.Op
	final map[string]bool
	// ending is true once this provisioner has ended the wave.
	ending bool
	err    error
	// exit repeats, in the provisioner's own goroutine, the panic or runtime.Goexit that has ended the goroutine of a sibling.
	exit func()
}

// executeSiblings continues the open siblings, and begins the queued ones in order. As in a chain, none begins after chainFor, a failure,
// a cancellation or the end of the wave, except the first. It returns the entries of those that it has executed, a failed one last.
func (e Executor) executeSiblings(ctx context.Context, o Invocation, end *waveEnding, group runstore.Siblings) ([]runlog.Op, error) {
	r := &siblingRun{
		Executor: e, end: end, ahead: make(chan struct{}, lookahead), inFlight: make(chan struct{}, plan.MapWidth), final: map[string]bool{},
	}
	for _, id := range group.All() {
		r.final[id] = false
	}
	defer r.all.Wait()
	began := e.Clock.Now()
	checked := began
	slice := o.Slice
	for i, id := range group.All() {
		input, err := e.Waves.Operation(ctx, o.RunID, o.Wave, id)
		if err != nil {
			return nil, err
		}
		r.inFlight <- struct{}{}
		o.link = i >= len(group.Open)
		if o.link {
			r.ahead <- struct{}{}
			o.written = sync.OnceFunc(func() { <-r.ahead })
		}
		now := e.Clock.Now()
		if i > len(group.Open) {
			stop := r.stopping() || end.begun() || now.Sub(began) > clock.Span(e.Clock)(min(chainFor, slice))
			if !stop && now.Sub(checked) >= clock.Span(e.Clock)(stopCheck) {
				checked = now
				stop = e.stopped(ctx, o, end, input)
			}
			if stop {
				r.endWave(ctx)
				break
			}
		}
		o.Slice = max(slice-now.Sub(began), time.Second)
		r.launch(ctx, o, input)
	}
	r.all.Wait()
	if r.exit != nil {
		r.exit()
	}
	if i := slices.IndexFunc(r.done, func(op runlog.Op) bool { return op.Status == runlog.OpFailed }); i >= 0 {
		last := len(r.done) - 1
		r.done[i], r.done[last] = r.done[last], r.done[i]
	}
	return r.done, r.err
}

// launch executes a sibling in the background.
func (r *siblingRun) launch(ctx context.Context, o Invocation, input runstore.OperationInput) {
	r.all.Go(func() {
		returned := false
		defer func() {
			if !returned {
				r.abort(recover())
			}
			o.hasWritten()
			<-r.inFlight
		}()
		op, err := r.Execute(ctx, o, input)
		groups := r.record(op, err)
		failed := isFinal(op) && op.Status != runlog.OpSucceeded
		takenOver := op.Wave > o.Wave
		if failed || takenOver || r.unblocks(ctx, o.RunID, op.OpID, groups) {
			r.endWave(ctx)
		}
		returned = true
	})
}

// record keeps a sibling's result. It returns the awaited groups whose last sibling this was, without the siblings.
func (r *siblingRun) record(op runlog.Op, err error) (groups [][]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		if r.err == nil {
			r.err = err
		}
		return nil
	}
	r.done = append(r.done, op)
	r.final[op.OpID] = isFinal(op)
	pending := func(id string) bool {
		final, sibling := r.final[id]
		return sibling && !final
	}
	for _, g := range r.end.own {
		if !r.ending && slices.Contains(g, op.OpID) && !slices.ContainsFunc(g, pending) {
			groups = append(groups, slices.DeleteFunc(slices.Clone(g), func(id string) bool { return r.final[id] }))
		}
	}
	return groups
}

// abort records that a sibling's goroutine has panicked, or has exited if panicked is nil.
func (r *siblingRun) abort(panicked any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.exit = runtime.Goexit
	if panicked != nil {
		r.exit = func() { panic(panicked) }
	}
}

func (r *siblingRun) stopping() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ending || r.err != nil || r.exit != nil
}

// endWave announces the end of the wave, once.
func (r *siblingRun) endWave(ctx context.Context) {
	r.mu.Lock()
	first := !r.ending && r.exit == nil
	r.ending = true
	r.mu.Unlock()
	if first {
		r.end.announce(ctx)
	}
}
