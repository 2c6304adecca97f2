// Package runs looks at the runs of the log, and says which one it was when that fails.
package runstore

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/secret"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Runs reads runs.
type Runs struct {
	runlog.Store
	// Executions tells which executions still run.
	Executions interface {
		Running(ctx context.Context, name string) (bool, error)
	}
	// Uncached, when set, reads a header past the cache in Store.
	Uncached func(ctx context.Context, runID string) (runlog.Header, error)
	// Locks, when set, tells that the closed run of a stack is over before its execution is: it has freed its lock.
	Locks *stackstate.Bucket
	// Shared is true if callers can start executions too. New runs then get secret execution names, which are derived with Vault's key.
	Shared bool
	Vault  *secret.Vault
}

// Header returns the header of a run.
func (l Runs) Header(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := l.Store.Header(ctx, runID)
	if err != nil {
		return h, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	return h, nil
}

// Standing returns the header of a run as it stands in the store, also where this process remembers it: for a decision that a
// fence which has come already must stop.
func (l Runs) Standing(ctx context.Context, runID string) (h runlog.Header, err error) {
	if l.Uncached != nil {
		h, err = l.Uncached(ctx, runID)
	} else {
		h, err = runlog.Standing(ctx, l.Store, runID)
	}
	if err != nil {
		return h, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	return h, nil
}

// Journal returns the operations of a run by their ids.
func (l Runs) Journal(ctx context.Context, runID string) (map[string]runlog.Op, error) {
	list, err := l.Ops(ctx, runID)
	if err != nil {
		return nil, fmt.Errorf("reading the journal of run %s: %w", runID, err)
	}
	ops := make(map[string]runlog.Op, len(list))
	for _, op := range list {
		ops[op.OpID] = op
	}
	return ops, nil
}

// Running reports whether the execution of a run may still be at work.
func (l Runs) Running(ctx context.Context, h runlog.Header) (bool, error) {
	name, err := l.Execution(ctx, h)
	if err != nil {
		return false, err
	}
	running, err := l.Executions.Running(ctx, name)
	if err != nil {
		return false, fmt.Errorf("describing the execution of run %s: %w", h.RunID, err)
	}
	if !running || l.Locks == nil || h.Status != runlog.StatusClosed || h.Kind != runlog.KindStack {
		return running, nil
	}
	held, err := l.Locks.Of(h.State()).ReadLock(ctx)
	if state.IsNotFound(err) {
		return false, nil
	}
	return held.Owner == h.Owner, err
}
