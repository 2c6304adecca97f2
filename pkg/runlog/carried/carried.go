// Package carried is the run log of a process that carries runs itself. What it has written of the runs that it has made is read
// from its memory: nobody else writes them, unless the process is taken for dead and its runs are fenced. Its next write is
// refused then, by the store's own conditions, and from there on the store is read.
//
// So a header may be as old as the last write of it here. That is no other than a process that has read it and was held up: what
// it does next is refused. Where a decision needs to know that no fence has come yet, Standing reads the store.
package carried

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// trusted is how long after its last write or look a process relies on what it remembers of a run. Who follows a run learns
// after that time at the latest that others have ended it.
const trusted = 10 * time.Second

// Log is a run log behind a memory. It is safe for concurrent use.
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
	return l.Standing(ctx, runID)
}

// Standing returns the header as the store has it.
func (l *Log) Standing(ctx context.Context, runID string) (runlog.Header, error) {
	seen := l.Memory.look(runID)
	h, err := l.Store.Header(ctx, runID)
	if err == nil {
		l.Memory.found(seen, h, l.Clock.Now())
	}
	return h, err
}

// UpdateHeader implements runlog.Store.
func (l *Log) UpdateHeader(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	defer l.Memory.writing(h.RunID, "")()
	stored, err := l.Store.UpdateHeader(ctx, h)
	if err != nil {
		l.Memory.doubt(h.RunID)
		return stored, err
	}
	l.Memory.wrote(stored, l.Clock.Now())
	return stored, nil
}

// ListRuns implements runlog.Store. The runs that belong to one which was made here were made here, too.
func (l *Log) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	if f.Root != "" && f == (runlog.Filter{Root: f.Root}) {
		if list, ok := l.Memory.below(f.Root, l.Clock.Now()); ok {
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
	defer l.Memory.writing(runID, op.OpID)()
	stored, err := l.Store.PutOp(ctx, runID, in, op)
	if err != nil {
		l.Memory.doubt(runID)
		return stored, err
	}
	l.Memory.put(runID, stored)
	return stored, nil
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
	seen := l.Memory.look(runID)
	ops, err := l.Store.Ops(ctx, runID)
	if err == nil {
		l.Memory.journal(seen, ops)
	}
	return ops, err
}

// News returns the events of a run that have come after the first few. ok is false where others may have told some: then they are to
// be read by their ids.
func (l *Log) News(runID string, known int) (list []runlog.Event, ok bool) {
	return l.Memory.news(runID, known)
}

// Some returns some operations of a run, as runlog.Some does.
func (l *Log) Some(ctx context.Context, runID string, ids []string) ([]runlog.Op, error) {
	if ops, ok := l.Memory.some(runID, ids); ok && ctx.Err() == nil {
		return ops, nil
	}
	return l.Ops(ctx, runID)
}

// Append implements runlog.Store.
func (l *Log) Append(ctx context.Context, events ...runlog.Event) error {
	if err := l.Store.Append(ctx, events...); err != nil {
		return err
	}
	l.Memory.tell(events)
	return nil
}

// Events implements runlog.Store.
func (l *Log) Events(ctx context.Context, runID, after string) ([]runlog.Event, error) {
	if list, ok := l.Memory.events(runID, after); ok && ctx.Err() == nil {
		return list, nil
	}
	return l.Store.Events(ctx, runID, after)
}

// Unwrap returns the store behind the memory.
func (l *Log) Unwrap() runlog.Store { return l.Store }
