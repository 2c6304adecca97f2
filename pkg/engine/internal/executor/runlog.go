package executor

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// resume calls do with the operation's entry in the run log, which is zero if there is none. do must call recordIntent before it
// has any effect.
//
// Nothing precedes the first attempt in a run's first wave or that of a link, unless the invocation is a repeat. So resume doesn't read
// the entry then. If there is one, the conditional write of the intent fails, and resume reads it after all. The planner executes the
// operation of a nested stack more than once in a wave, so that one is always read.
func (e Executor) resume(ctx context.Context, o Invocation, input runstore.OperationInput, do func(last runlog.Op) (runlog.Op, error)) (runlog.Op, error) {
	if (o.Wave == 1 || o.link) && input.Attempt == 1 && o.RunStatus != runlog.StatusSettling && !input.Nested() {
		op, err := do(runlog.Op{})
		if _, rejected := errors.AsType[rejectedIntent](err); !rejected {
			return op, err
		}
	}
	last, err := e.Log.Op(ctx, o.RunID, input.Operation.ID)
	if errors.Is(err, runlog.ErrNotFound) {
		return do(runlog.Op{})
	}
	if err != nil {
		return runlog.Op{}, fmt.Errorf("reading the journal of %s: %w", input.Operation.ID, err)
	}
	return do(last)
}

// rejectedIntent is the error of an intent whose conditions did not hold. Nothing was written, and no provider was called.
type rejectedIntent struct{ error }

func (r rejectedIntent) Unwrap() error { return r.error }

// recordIntent writes the intent of an operation, and an event of the given type unless that is empty.
func (e Executor) recordIntent(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op, event runlog.EventType) (runlog.Op, error) {
	op, err := e.record(ctx, o, input, op, event)
	if err == nil {
		return op, nil
	}
	err = fmt.Errorf("recording the intent of %s: %w", input.Operation.ID, err)
	if errors.Is(err, runlog.ErrConflict) || errors.Is(err, runlog.ErrFenced) {
		err = rejectedIntent{err}
	}
	return runlog.Op{}, err
}

// record writes an operation, and an event of the given type unless that is empty.
func (e Executor) record(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op, eventType runlog.EventType) (runlog.Op, error) {
	if eventType == "" {
		return e.Log.PutOp(ctx, o.RunID, o.RunStatus, op)
	}

	event := e.Events.Complete(runstore.OperationEvent(o.RunID, input, op, eventType), e.Events.Clock.Now())
	stored, appended, err := e.Log.PutOpWithEvent(ctx, o.RunID, o.RunStatus, op, event)
	if err == nil && !appended {
		e.Events.Operation(ctx, o.RunID, input, stored, eventType)
	}
	return stored, err
}
