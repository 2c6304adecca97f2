package asl

import (
	"context"
	"errors"
	"sync"
)

// historyLimit is the maximum number of events in an execution's history. The last position is reserved for the event that ends the
// execution (https://docs.aws.amazon.com/step-functions/latest/dg/service-quotas.html).
const historyLimit = 25000

var errHistoryFull = errors.New("history is full")

// recorder numbers the events of one execution and writes them to the store in the background. Events accumulate while a write is in
// flight, so a slow store gets a few large writes and never delays a transition.
type recorder struct {
	store Store
	arn   string
	// lost is called if another process has stopped the execution. The recorder learns that when the store rejects a write because the
	// execution has ended or no longer exists.
	lost func()

	mu      sync.Mutex
	last    int64
	pending []Event
	sealed  bool
	// outcomeUnknown is true if a write to the store returned an error, although the store may have saved the events.
	outcomeUnknown bool

	// wake tells the background writer that there are events to write. It has a buffer of 1.
	wake    chan struct{}
	stopped chan struct{}
	idle    chan struct{} // idle is closed when the goroutine that writes the events has exited.
}

// newRecorder returns a recorder that continues a history after the given event ID.
func newRecorder(store Store, arn string, last int64, lost func()) *recorder {
	r := &recorder{
		store: store, arn: arn, last: last, lost: lost,
		wake: make(chan struct{}, 1), stopped: make(chan struct{}), idle: make(chan struct{}),
	}
	go r.write()
	return r
}

// add assigns the next ID to an event, queues the event and returns the ID. The caller must have set Type, PreviousEventID, Timestamp and
// the details.
func (r *recorder) add(e Event) (int64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last >= historyLimit-1 {
		return 0, errHistoryFull
	}
	if r.sealed {
		return 0, context.Canceled
	}
	r.last++
	e.ID = r.last
	r.pending = append(r.pending, e)
	select {
	case r.wake <- struct{}{}:
	default:
	}
	return e.ID, nil
}

func (r *recorder) write() {
	defer close(r.idle)
	for {
		select {
		case <-r.wake:
			r.flush()
		case <-r.stopped:
			return
		}
	}
}

// flush writes the pending events. If the write fails, they stay pending for the next flush or the final write.
func (r *recorder) flush() {
	r.mu.Lock()
	events := r.pending
	r.pending = nil
	r.mu.Unlock()
	events = r.unrecorded(events)
	if len(events) == 0 {
		return
	}
	err := r.store.AppendHistory(context.Background(), r.arn, events)
	switch {
	case err == nil:
	case errors.Is(err, ErrNotRunning), errors.Is(err, ErrNotFound):
		r.lost()
	default:
		r.outcomeUnknown = true
		r.mu.Lock()
		r.pending = append(events, r.pending...)
		r.mu.Unlock()
	}
}

// unrecorded filters out the events that are already stored. It is needed after a write that returned an error but may have succeeded.
func (r *recorder) unrecorded(events []Event) []Event {
	if !r.outcomeUnknown || len(events) == 0 {
		return events
	}
	recorded, err := r.store.History(context.Background(), r.arn, events[0].ID-1)
	if err != nil {
		return events
	}
	r.outcomeUnknown = false
	return events[min(len(recorded), len(events)):]
}

// seal stops the background writer and closes the history to new events. The events that are still queued are available from r.unwritten.
func (r *recorder) seal() {
	close(r.stopped)
	<-r.idle
	r.mu.Lock()
	r.sealed = true
	r.mu.Unlock()
}

// unwritten returns the history events that are not in the store yet. Call seal first, to stop the goroutine that writes them.
func (r *recorder) unwritten() []Event {
	r.pending = r.unrecorded(r.pending)
	return r.pending
}
