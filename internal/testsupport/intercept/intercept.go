// Package intercept wraps a store so that one function sees every call. A test can use that function to count or delay a call, make it
// fail, drop its response, or send it to another store.
package intercept

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Call describes one intercepted method call on an object store or on the run log (the store of each run's status and events).
type Call struct {
	// Name is the method that was called, such as "put op". Of says what the call works on: an object key, or a text such as "Queue
	// SUCCEEDED #1". Run is the ID of the run whose log the call reads or writes.
	Name, Of, Run string
	Writes        bool
	// Entry is the value that the call writes: a run's summary (runlog.Header), one of its operations, a list of its events, or the body of
	// an object.
	Entry any
	// RetryError is the error that a second attempt of this call would get if the first attempt had taken effect. It is nil for an
	// idempotent call.
	RetryError error
}

// Objects is an interceptor function that implements objectstore.Store. It is called for every call of the store. To forward a call to a
// real store, it calls do(store).
type Objects func(c Call, do func(objectstore.Store) error) error

// RunLog is an interceptor function that implements runlog.Store. It is called for every call of the store. To forward a call to a real
// store, it calls do(store).
type RunLog func(c Call, do func(runlog.Store) error) error

var (
	_ objectstore.Store = Objects(nil)
	_ runlog.Store      = RunLog(nil)
)

// invoke makes a call through the intercepting function. It returns a result or an error, never both.
func invoke[S, T any](through func(Call, func(S) error) error, c Call, ask func(S) (T, error)) (T, error) {
	var out, none T
	if err := through(c, func(s S) (err error) { out, err = ask(s); return err }); err != nil {
		return none, err
	}
	return out, nil
}

// Get implements objectstore.Store.
func (f Objects) Get(ctx context.Context, key string) (objectstore.Object, error) {
	return invoke(f, Call{Name: "get", Of: key}, func(s objectstore.Store) (objectstore.Object, error) { return s.Get(ctx, key) })
}

// Head implements objectstore.Store.
func (f Objects) Head(ctx context.Context, key string) (objectstore.Info, error) {
	return invoke(f, Call{Name: "head", Of: key}, func(s objectstore.Store) (objectstore.Info, error) { return s.Head(ctx, key) })
}

// Put implements objectstore.Store.
func (f Objects) Put(ctx context.Context, key string, body []byte, cond objectstore.Condition) (string, error) {
	c := Call{Name: "put", Of: key, Writes: true, Entry: body}
	if cond.HasPrecondition() {
		c.RetryError = objectstore.ErrPrecondition
	}
	return invoke(f, c, func(s objectstore.Store) (string, error) { return s.Put(ctx, key, body, cond) })
}

// Delete implements objectstore.Store.
func (f Objects) Delete(ctx context.Context, key string, cond objectstore.Condition) error {
	c := Call{Name: "delete", Of: key, Writes: true}
	if cond.IfMatch != "" {
		c.RetryError = objectstore.ErrNotFound
	}
	return f(c, func(s objectstore.Store) error { return s.Delete(ctx, key, cond) })
}

// List implements objectstore.Store.
func (f Objects) List(ctx context.Context, prefix string, bounds objectstore.Bounds) ([]objectstore.Info, error) {
	return invoke(f, Call{Name: "list", Of: prefix}, func(s objectstore.Store) ([]objectstore.Info, error) { return s.List(ctx, prefix, bounds) })
}

// Versioning implements objectstore.Store. It offers no versions, because their calls would not be intercepted.
func (Objects) Versioning() objectstore.Versioned { return nil }

// CreateRun implements runlog.Store.
func (f RunLog) CreateRun(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	c := Call{Name: "create run", Run: h.RunID, Writes: true, Entry: h, RetryError: runlog.ErrExists}
	return invoke(f, c, func(s runlog.Store) (runlog.Header, error) { return s.CreateRun(ctx, h) })
}

// Header implements runlog.Store.
func (f RunLog) Header(ctx context.Context, runID string) (runlog.Header, error) {
	return invoke(f, Call{Name: "header", Run: runID}, func(s runlog.Store) (runlog.Header, error) { return s.Header(ctx, runID) })
}

// UncachedHeader implements runlog.Store. It is the same request as Header, so the call has the same name.
func (f RunLog) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	return invoke(f, Call{Name: "header", Run: runID}, func(s runlog.Store) (runlog.Header, error) { return s.UncachedHeader(ctx, runID) })
}

// UpdateHeader implements runlog.Store.
func (f RunLog) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	c := Call{Name: "update header", Of: string(h.Status) + " " + string(h.Result), Run: h.RunID, Writes: true, Entry: h, RetryError: runlog.ErrConflict}
	return invoke(f, c, func(s runlog.Store) (runlog.Header, error) { return s.UpdateHeader(ctx, h) })
}

// ListRuns implements runlog.Store.
func (f RunLog) ListRuns(ctx context.Context, filter runlog.Filter) ([]runlog.Header, error) {
	return invoke(f, Call{Name: "list runs"}, func(s runlog.Store) ([]runlog.Header, error) { return s.ListRuns(ctx, filter) })
}

// SetHead implements runlog.Store.
func (f RunLog) SetHead(ctx context.Context, stack addrs.StackRef, runID string) error {
	return f(Call{Name: "set head", Of: stack.Name, Run: runID, Writes: true}, func(s runlog.Store) error { return s.SetHead(ctx, stack, runID) })
}

// Head implements runlog.Store.
func (f RunLog) Head(ctx context.Context, stack addrs.StackRef) (string, error) {
	return invoke(f, Call{Name: "head", Of: stack.Name}, func(s runlog.Store) (string, error) { return s.Head(ctx, stack) })
}

// PutOp implements runlog.Store.
func (f RunLog) PutOp(ctx context.Context, runID string, in runlog.Status, op runlog.Op) (runlog.Op, error) {
	of := fmt.Sprintf("%s %s #%d", op.OpID, op.Status, op.Attempt)
	c := Call{Name: "put op", Of: of, Run: runID, Writes: true, Entry: op, RetryError: runlog.ErrConflict}
	return invoke(f, c, func(s runlog.Store) (runlog.Op, error) { return s.PutOp(ctx, runID, in, op) })
}

// PutOps implements runlog.Store. Each operation is a call of its own, so that it can fail alone.
func (f RunLog) PutOps(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) ([]runlog.Op, error) {
	return runlog.PutEach(ctx, f, runID, in, ops)
}

// PutOpWithEvent implements runlog.Store. It leaves the event to the caller.
func (f RunLog) PutOpWithEvent(ctx context.Context, runID string, in runlog.Status, op runlog.Op, _ runlog.Event) (runlog.Op, bool, error) {
	stored, err := f.PutOp(ctx, runID, in, op)
	return stored, false, err
}

// Op implements runlog.Store.
func (f RunLog) Op(ctx context.Context, runID, opID string) (runlog.Op, error) {
	return invoke(f, Call{Name: "op", Of: opID, Run: runID}, func(s runlog.Store) (runlog.Op, error) { return s.Op(ctx, runID, opID) })
}

// Ops implements runlog.Store.
func (f RunLog) Ops(ctx context.Context, runID string) ([]runlog.Op, error) {
	return invoke(f, Call{Name: "ops", Run: runID}, func(s runlog.Store) ([]runlog.Op, error) { return s.Ops(ctx, runID) })
}

// OpsByID implements runlog.Store.
func (f RunLog) OpsByID(ctx context.Context, runID string, ids []string) ([]runlog.Op, error) {
	return invoke(f, Call{Name: "some ops", Run: runID}, func(s runlog.Store) ([]runlog.Op, error) { return s.OpsByID(ctx, runID, ids) })
}

// Append implements runlog.Store.
func (f RunLog) Append(ctx context.Context, events ...runlog.Event) error {
	c := Call{Name: "append", Writes: true, Entry: events}
	if len(events) > 0 {
		c.Of = events[0].ID
		c.Run = events[0].RunID
	}
	return f(c, func(s runlog.Store) error { return s.Append(ctx, events...) })
}

// Events implements runlog.Store.
func (f RunLog) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	return invoke(f, Call{Name: "events", Run: runID}, func(s runlog.Store) ([]runlog.Event, error) { return s.Events(ctx, runID, after) })
}

// ForgetEvents implements runlog.Store.
func (f RunLog) ForgetEvents(ctx context.Context, runID string) error {
	return f(Call{Name: "forget events", Run: runID, Writes: true}, func(s runlog.Store) error { return s.ForgetEvents(ctx, runID) })
}

// Forget implements runlog.Store.
func (f RunLog) Forget(ctx context.Context, h runlog.Header) error {
	return f(Call{Name: "forget", Run: h.RunID, Writes: true}, func(s runlog.Store) error { return s.Forget(ctx, h) })
}
