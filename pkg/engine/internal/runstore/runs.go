package runstore

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Runs reads the headers and operations of runs, and names their executions. Its errors name the run.
type Runs struct {
	runlog.Store
	// Executions reports which executions are still running.
	Executions interface {
		Running(ctx context.Context, name string) (bool, error)
	}
	// Uncached, when set, reads a header past the cache in Store.
	Uncached func(ctx context.Context, runID string) (runlog.Header, error)
	// Locks, when set, lets Running treat a closed stack run as finished once it has released its lock, even if its execution has not
	// ended yet.
	Locks *stackstate.Bucket
	// Shared is true if callers can start executions too. New runs then get secret execution names, which are derived with Vault's key.
	Shared bool
	Vault  *secret.Vault
}

// Header returns the header of a run.
func (r Runs) Header(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := r.Store.Header(ctx, runID)
	if err != nil {
		return h, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	return h, nil
}

// uncachedHeader reads a run's header from the store, even if this process has cached it. Use it for a check that must see a fence that is
// already stored.
func (r Runs) uncachedHeader(ctx context.Context, runID string) (h runlog.Header, err error) {
	if r.Uncached != nil {
		h, err = r.Uncached(ctx, runID)
	} else {
		h, err = runlog.Standing(ctx, r.Store, runID)
	}
	if err != nil {
		return h, fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	return h, nil
}

// Operations returns the operations of a run by their IDs.
func (r Runs) Operations(ctx context.Context, runID string) (map[string]runlog.Op, error) {
	list, err := r.Ops(ctx, runID)
	if err != nil {
		return nil, fmt.Errorf("reading the journal of run %s: %w", runID, err)
	}
	ops := make(map[string]runlog.Op, len(list))
	for _, op := range list {
		ops[op.OpID] = op
	}
	return ops, nil
}

// batchWriter is a run log that can write several operations with one request (package runlog/dynamo).
type batchWriter interface {
	PutOps(ctx context.Context, runID string, in runlog.Status, ops []runlog.Op) ([]runlog.Op, error)
}

// PutOps writes independent operations of an open run, and returns them as they are stored. If it fails, any of them may have been written.
func (r Runs) PutOps(ctx context.Context, runID string, ops []runlog.Op) ([]runlog.Op, error) {
	if batches, ok := r.Store.(batchWriter); ok && len(ops) > 1 {
		return batches.PutOps(ctx, runID, runlog.StatusOpen, ops)
	}
	return parallel.Map(ops, func(op runlog.Op) (runlog.Op, error) {
		stored, err := r.PutOp(ctx, runID, runlog.StatusOpen, op)
		if err != nil {
			return stored, fmt.Errorf("recording %s: %w", op.OpID, err)
		}
		return stored, nil
	})
}

// Running reports whether the execution of a run may still be running.
func (r Runs) Running(ctx context.Context, h runlog.Header) (bool, error) {
	name, err := r.Execution(ctx, h)
	if err != nil {
		return false, err
	}
	running, err := r.Executions.Running(ctx, name)
	if err != nil {
		return false, fmt.Errorf("describing the execution of run %s: %w", h.RunID, err)
	}
	if !running || r.Locks == nil || h.Status != runlog.StatusClosed || h.Kind != runlog.KindStack {
		return running, nil
	}
	held, err := r.Locks.Of(h.State()).ReadLock(ctx)
	if state.IsNotFound(err) {
		return false, nil
	}
	return held.Owner == h.Owner, err
}

// Writer returns the writer of a stack's files, or state.ErrLockLost unless the run holds the stack's lock.
func (r Runs) Writer(ctx context.Context, files stackstate.Files, h runlog.Header) (stackstate.Writer, error) {
	return files.Writer(ctx, r.fence(h))
}

// CheckFence is the check of stackstate.Writer, for a run that has just taken its lock.
func (r Runs) CheckFence(ctx context.Context, h runlog.Header) (runlog.Header, error) {
	return r.fence(h).CheckFence(ctx)
}

func (r Runs) fence(h runlog.Header) stackstate.Fence {
	return stackstate.Fence{Run: h, Read: r.uncachedHeader}
}
