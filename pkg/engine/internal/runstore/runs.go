package runstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/execution"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// Runs reads the headers and operations of runs, and names their executions. Its errors name the run.
type Runs struct {
	runlog.Store
	Clock clock.Clock
	// Executions reports which executions are still running.
	Executions interface {
		Running(ctx context.Context, name string) (bool, error)
	}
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

// UncachedHeader returns the header of a run as it is stored, even if this process has cached it.
func (r Runs) UncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	h, err := r.Store.UncachedHeader(ctx, runID)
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

// visibleWithin is how long Step Functions may take to know an execution that has opened its run.
const visibleWithin = 2 * time.Minute

// Running reports whether the execution of a run may still be running.
func (r Runs) Running(ctx context.Context, h runlog.Header) (bool, error) {
	name, err := r.Execution(ctx, h)
	if err != nil {
		return false, err
	}
	running, err := r.Executions.Running(ctx, name)
	if errors.Is(err, execution.ErrUnknown) { // Only an execution opens a run.
		return h.Status == runlog.StatusOpen && r.Clock.Now().Sub(h.StartedAt) < visibleWithin, nil
	}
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
	return stackstate.Fence{Run: h, Read: r.UncachedHeader}
}
