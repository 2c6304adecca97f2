package run

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Unstarted records the error that the state machine caught when it tried to start the execution of a stack's run. Nothing else sees that
// error. Unstarted makes no decision. The latest error replaces an earlier one, and an error is ignored if its operation has ended or has
// another epoch.
func (e *Engine) Unstarted(ctx context.Context, in PlannerInput) (OperationStatus, error) {
	var none OperationStatus
	if in.Op == "" || in.Refusal == nil {
		return none, &HandlerError{Name: ErrorBadRequest, Err: errors.New("the input does not say what could not be started, or why")}
	}
	h, err := e.ownHeader(ctx, in)
	if err != nil {
		return none, err
	}
	op, err := e.Log.Op(ctx, in.RunID, in.Op)
	if err != nil {
		return none, fmt.Errorf("reading %s of run %s: %w", in.Op, in.RunID, err)
	}
	why := runlog.OpError{Kind: provider.KindFailed, Code: scheduler.NotStarted, Message: scheduler.StartErrorText(in.Refusal.Error, in.Refusal.Cause)}
	stale := op.ChildRun == "" || op.Status.Ended() || op.Epoch != in.Epoch || h.Status != runlog.StatusOpen
	if !stale && (op.Error == nil || !reflect.DeepEqual(*op.Error, why)) {
		op.Error = &why
		// A conflict means that a duplicate invocation has written the same error.
		if op, err = e.Log.PutOp(ctx, in.RunID, runlog.StatusOpen, op); err != nil && !errors.Is(err, runlog.ErrConflict) {
			return none, fmt.Errorf("recording %s: %w", in.Op, err)
		}
	}
	return OperationStatus{Op: in.Op, Status: string(op.Status)}, nil
}
