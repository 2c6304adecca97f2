package asltest

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
)

// historyStore wraps a store that does not keep execution histories, and keeps the histories in memory.
type historyStore struct {
	asl.Store
	memory *asl.MemoryStore
}

// Remember wraps a store that does not keep execution histories. The wrapper keeps the histories of new executions in memory, so that a
// test can read them.
func Remember(s asl.Store) asl.Store { return historyStore{s, asl.NewMemoryStore()} }

// Create implements asl.Store.
func (r historyStore) Create(ctx context.Context, e asl.Execution, first []asl.Event) (asl.Execution, bool, error) {
	if _, _, err := r.memory.Create(ctx, e, first); err != nil {
		return asl.Execution{}, false, err
	}
	return r.Store.Create(ctx, e, first)
}

// Finish implements asl.Store.
func (r historyStore) Finish(ctx context.Context, arn string, o asl.Outcome, last []asl.Event) (asl.Execution, error) {
	if _, err := r.memory.Finish(ctx, arn, o, last); errors.Is(err, asl.ErrHistoryGap) {
		return asl.Execution{}, err
	}
	return r.Store.Finish(ctx, arn, o, last)
}

// AppendHistory implements asl.Store.
func (r historyStore) AppendHistory(ctx context.Context, arn string, events []asl.Event) error {
	return r.memory.AppendHistory(ctx, arn, events)
}

// History implements asl.Store.
func (r historyStore) History(ctx context.Context, arn string, after int64) ([]asl.Event, error) {
	return r.memory.History(ctx, arn, after)
}
