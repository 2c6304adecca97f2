// Package carried caches the run log for a process that executes ("carries") runs itself. Runs that this process created are read from
// memory.
//
// Another process writes to such a run only if it considers this process dead. The other process first fences the run: it updates the run's
// header so that the store rejects this process's next write. After that rejection, this process reads the run from the store.
//
// A cached header can therefore be stale. That is safe, because the next write fails, just as it would if the process had been delayed
// after an uncached read. To be sure that the run has not been fenced, call [Log.UncachedHeader], which reads the store.
package carried

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// headerTTL is how long a cached header stays valid after it was last written to or read from the store. It limits the delay before a reader
// notices that another process has ended the run.
const headerTTL = 10 * time.Second

// Log is a run log with a cache. It is safe for concurrent use.
type Log struct {
	runlog.Store
	Memory *Memory
	Clock  clock.Clock
}

var _ runlog.Store = (*Log)(nil)

// CreateRun implements runlog.Store.
func (l *Log) CreateRun(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	created, err := l.Store.CreateRun(ctx, h)
	if err == nil {
		l.Memory.begin(created, l.Clock.Now())
	}
	return created, err
}

// Header implements runlog.Store.
func (l *Log) Header(ctx context.Context, runID string) (runlog.Header, error) {
	if h, ok := l.Memory.header(runID, l.Clock.Now()); ok && ctx.Err() == nil {
		return h, nil
	}
	return l.UncachedHeader(ctx, runID)
}

// UncachedHeader implements runlog.Store.
func (l *Log) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	seen := l.Memory.beginRead(runID)
	h, err := l.Store.UncachedHeader(ctx, runID)
	if err == nil {
		l.Memory.checkHeader(seen, h, l.Clock.Now())
	}
	return h, err
}

// UpdateHeader implements runlog.Store.
func (l *Log) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	defer l.Memory.beginWrite(h.RunID, "")()
	stored, err := l.Store.UpdateHeader(ctx, h)
	if err != nil {
		l.Memory.invalidate(h.RunID)
		return stored, err
	}
	l.Memory.recordHeader(stored, l.Clock.Now())
	return stored, nil
}

// ListRuns implements runlog.Store. A filter with only Root set asks for the runs of one deployment. If this process created the root run,
// it also created all the others, so they are listed from the cache.
func (l *Log) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	if f.Root != "" && f == (runlog.Filter{Root: f.Root}) {
		if list, ok := l.Memory.runsUnder(f.Root, l.Clock.Now()); ok {
			slices.SortFunc(list, func(a, b runlog.Header) int {
				return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), strings.Compare(b.RunID, a.RunID))
			})
			return list, nil
		}
	}
	return l.Store.ListRuns(ctx, f)
}

// PutOp implements runlog.Store.
func (l *Log) PutOp(ctx context.Context, runID string, in runlog.Status, op runlog.Op) (runlog.Op, error) {
	defer l.Memory.beginWrite(runID, op.OpID)()
	stored, err := l.Store.PutOp(ctx, runID, in, op)
	if err != nil {
		l.Memory.invalidate(runID)
		return stored, err
	}
	l.Memory.put(runID, stored)
	return stored, nil
}

// PutOps implements runlog.Store. Each operation passes through the cache.
func (l *Log) PutOps(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) ([]runlog.Op, error) {
	return runlog.PutEach(ctx, l, runID, in, ops)
}

// PutOpWithEvent implements runlog.Store. It leaves the event to the caller.
func (l *Log) PutOpWithEvent(ctx context.Context, runID string, in runlog.Status, op runlog.Op, _ runlog.Event) (runlog.Op, bool, error) {
	stored, err := l.PutOp(ctx, runID, in, op)
	return stored, false, err
}

// Op implements runlog.Store.
func (l *Log) Op(ctx context.Context, runID, opID string) (runlog.Op, error) {
	if op, there, ok := l.Memory.op(runID, opID); ok && ctx.Err() == nil {
		if !there {
			return op, runlog.ErrNotFound
		}
		return op, nil
	}
	return l.Store.Op(ctx, runID, opID)
}

// Ops implements runlog.Store.
func (l *Log) Ops(ctx context.Context, runID string) ([]runlog.Op, error) {
	if ops, ok := l.Memory.ops(runID); ok && ctx.Err() == nil {
		return ops, nil
	}
	seen := l.Memory.beginRead(runID)
	ops, err := l.Store.Ops(ctx, runID)
	if err == nil {
		l.Memory.setOps(seen, ops)
	}
	return ops, err
}

// News returns a run's events in the order in which they were appended, without the first `known` events. ok is false if another process
// may have appended events. The caller must then read the events in ID order with Events.
func (l *Log) News(runID string, known int) (list []runlog.Event, ok bool) {
	return l.Memory.eventsSince(runID, known)
}

// OpsByID implements runlog.Store.
func (l *Log) OpsByID(ctx context.Context, runID string, ids []string) ([]runlog.Op, error) {
	if ops, ok := l.Memory.opsByID(runID, ids); ok && ctx.Err() == nil {
		return ops, nil
	}
	return l.Ops(ctx, runID)
}

// Append implements runlog.Store.
func (l *Log) Append(ctx context.Context, events ...runlog.Event) error {
	if err := l.Store.Append(ctx, events...); err != nil {
		return err
	}
	l.Memory.addEvents(events)
	return nil
}

// Events implements runlog.Store.
func (l *Log) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	if list, ok := l.Memory.events(runID, after); ok && ctx.Err() == nil {
		return list, nil
	}
	return l.Store.Events(ctx, runID, after)
}

// ForgetEvents implements runlog.Store.
func (l *Log) ForgetEvents(ctx context.Context, runID string) error {
	l.Memory.Lost(runID)
	return l.Store.ForgetEvents(ctx, runID)
}

// Forget implements runlog.Store.
func (l *Log) Forget(ctx context.Context, h runlog.Header) error {
	l.Memory.Lost(h.RunID)
	return l.Store.Forget(ctx, h)
}
