package durable

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// Prefetch starts to read a rollout's order and the beginning of its replay log, for the next reads with the returned context.
func (e *Engine) Prefetch(ctx context.Context, id string) context.Context {
	ctx = ahead.Read(ctx, e.Runs.Objects, orderKey(id), pageKey(id, 0))

	return ahead.List(ctx, e.Runs.Objects, layout.RolloutJournal.Prefix(id))
}

// recentlyRunning is how long a check for a stop request spares the one before a run is created. Another check always follows the creation.
const recentlyRunning = time.Second

// stopRequest is Stopped, but relies on a recent check of this turn.
func (t *turn) stopRequest(ctx context.Context) (*spec.Failure, error) {
	if t.now().Sub(t.seenRunning) < recentlyRunning {
		return nil, nil
	}

	return t.Stopped(ctx, t.order.ID)
}

type sharedRecordsKey struct{}

// withSharedRecords returns a context in which each stack's version record is read once, until it is written. That is safe before a
// claim, whose write is conditional on what was read.
func withSharedRecords(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedRecordsKey{}, &ahead.Shared{})
}

// forRecords returns the context for a read or write of a version record.
func forRecords(ctx context.Context) context.Context {
	if shared, ok := ctx.Value(sharedRecordsKey{}).(*ahead.Shared); ok {
		return shared.In(ctx)
	}

	return ctx
}
