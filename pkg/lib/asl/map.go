package asl

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// errSibling cancels the remaining iterations of a Map after one has failed.
var errSibling = errors.New("another iteration of the Map has failed")

// mapItems runs one attempt of a Map state. It starts the iterations in item order, up to the concurrency limit.
func (v *visit) mapItems() (doc, error) {
	data, err := v.filter(v.state.inputPath, v.raw.value)
	if err != nil {
		return doc{}, err
	}
	found, err := v.filter(&v.state.itemsPath, data)
	if err != nil {
		return doc{}, err
	}
	items, ok := found.([]any)
	if !ok {
		return doc{}, &failure{name: errRuntime, cause: fmt.Sprintf("Reference path \"%s\" must point to array.", v.state.itemsPath.text)}
	}
	if err := v.add(Event{Type: MapStateStarted, MapStateStarted: &MapStateStartedDetails{Length: len(items)}}); err != nil {
		return doc{}, err
	}
	its := &iterations{visit: v, data: data, results: make([]any, len(items)), last: v.last}
	its.ctx, its.cancel = context.WithCancelCause(v.ctx)
	defer its.cancel(context.Canceled)
	if err := its.run(items); err != nil {
		return doc{}, v.mapFailed(err)
	}
	v.last = its.last
	if err := v.add(Event{Type: MapStateSucceeded}); err != nil {
		return doc{}, err
	}
	// v.last becomes the previousEventId of the next event, MapStateExited. Step Functions links that event to the end of the last
	// iteration, not to MapStateSucceeded. So restore v.last, which the add call above has changed.
	v.last = its.last
	return v.result(its.results)
}

// mapFailed records the failure of a Map state, using the error of the iteration that failed.
func (v *visit) mapFailed(err error) error {
	var f *failure
	if !errors.As(err, &f) {
		return err
	}
	v.last = max(v.last, f.at)
	if err := v.add(Event{Type: MapStateFailed}); err != nil {
		return err
	}
	if f.name == errRuntime {
		return f
	}
	return &failure{f.name, f.cause, v.last}
}

// iterations tracks the iterations of one attempt of a Map state.
type iterations struct {
	visit  *visit
	data   any // the Map state's input, after InputPath is applied
	ctx    context.Context
	cancel context.CancelCauseFunc

	mu      sync.Mutex
	results []any
	last    int64 // last is the ID of the history event that ended the most recently finished iteration.
	failed  error // failed is the error of the first iteration that failed.
}

// run starts the iterations and waits for all of them. It returns the first failure.
func (its *iterations) run(items []any) error {
	// This channel is a semaphore that limits the concurrent iterations. Its values are event IDs. A finished iteration puts in the ID of its
	// last event. The iteration that takes its place uses that ID as its previousEventId.
	capacity := make(chan int64, its.visit.state.concurrencyFor(its.data))
	for range cap(capacity) {
		capacity <- its.visit.last
	}
	var all sync.WaitGroup
	for i := range items {
		var free int64
		select {
		case free = <-capacity:
		case <-its.ctx.Done():
		}
		if its.ctx.Err() != nil {
			break
		}
		details := &MapIterationDetails{Name: its.visit.state.name, Index: i}
		started, err := its.visit.run.add(free, Event{Type: MapIterationStarted, MapIterationStarted: details})
		if err != nil {
			its.fail(err)
			break
		}
		all.Go(func() {
			if end, err := its.iterate(item{i, items[i]}, started, details); err != nil {
				its.fail(err)
			} else {
				capacity <- end
			}
		})
	}
	all.Wait()
	its.mu.Lock()
	defer its.mu.Unlock()
	if its.failed == nil && its.visit.ctx.Err() != nil {
		return context.Cause(its.visit.ctx)
	}
	return its.failed
}

// fail records err if it is the first failure, and cancels the other iterations.
func (its *iterations) fail(err error) {
	its.isFirst(err)
	its.cancel(errSibling)
}

// isFirst reports whether err is the first failure among the Map state's iterations. If so, it stores err in its.failed.
func (its *iterations) isFirst(err error) bool {
	its.mu.Lock()
	defer its.mu.Unlock()
	if its.failed != nil {
		return false
	}
	its.failed = err
	return true
}

// iterate runs the Map state's inner states for one item. It returns the ID of the MapIterationSucceeded event.
func (its *iterations) iterate(it item, last int64, details *MapIterationDetails) (int64, error) {
	v := its.visit
	out, last, err := its.walk(&it, last)
	var f *failure
	switch {
	case err == nil:
		end, err := v.run.add(last, Event{Type: MapIterationSucceeded, MapIterationSucceeded: details})
		if err != nil {
			return 0, err
		}
		its.mu.Lock()
		its.results[it.index] = out.value
		its.last = max(its.last, end)
		its.mu.Unlock()
		return end, nil
	case errors.As(err, &f) && its.isFirst(err):
		if _, e := v.run.add(last, Event{Type: MapIterationFailed, MapIterationFailed: details}); e != nil {
			return 0, e
		}
	case f != nil || errors.Is(err, errSibling):
		if _, e := v.run.add(last, Event{Type: MapIterationAborted, MapIterationAborted: details}); e != nil {
			return 0, e
		}
	}
	return 0, err
}

func (its *iterations) walk(it *item, last int64) (doc, int64, error) {
	v := *its.visit
	v.item = it
	in := it.value
	if v.state.itemSelector != nil {
		var err error
		if in, err = v.fill(v.state.itemSelector, its.data); err != nil {
			return doc{}, last, err
		}
	}
	input, err := v.encodeResult(in, v.state.name)
	if err != nil {
		return doc{}, last, err
	}
	return v.run.walk(its.ctx, v.state.processor, input, last, it)
}
