package executor

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// onlyResends reports whether an update has no other purpose than to send unchanged properties again.
func onlyResends(input runstore.OperationInput) bool {
	return input.Resend.Only && input.Operation.Action == plan.ActionUpdate && !input.Nested()
}

// withoutResend is for an update that an SDK provider has declined. An unchanged property is no reason to hand a resource to Cloud Control.
func withoutResend(input runstore.OperationInput, op runlog.Op) (runstore.OperationInput, runlog.Op) {
	op.Unsent = &runlog.Unsent{Reason: "its provider can't send its unchanged " + strings.Join(input.Resend.Properties, ", ")}
	input.Resend.Properties = nil
	return input, op
}

// tolerateFailedResend ends an update that only resends properties, and that has failed for good, as one that has changed nothing. A
// rollback would not help, because it recreates the resource once more. The resource stays stale.
func tolerateFailedResend(op runlog.Op, input runstore.OperationInput) (_ runlog.Op, err error) {
	if op.Status != runlog.OpFailed || !onlyResends(input) || retry.Due(op) || runstore.Stopped(op) {
		return op, nil
	}
	entry := runstore.Resource(input.Before)
	entry.Dependencies = input.Dependencies
	entry.DeletionPolicy = input.DeletionPolicy
	entry.UpdateReplacePolicy = input.UpdateReplacePolicy
	if op.After, err = runstore.EncodeEntry(entry); err != nil {
		return op, fmt.Errorf("encoding the state of %s: %w", op.LogicalID, err)
	}
	op.Unsent = &runlog.Unsent{Reason: "its update has failed: " + strings.TrimPrefix(op.Error.Code+": "+op.Error.Message, ": "), Retry: true}
	op.Status = runlog.OpSucceeded
	op.Code = codes.Unchanged
	op.Reason = workingstate.ReasonUnchanged
	op.Error = nil
	op.FullMessage = ""
	op.Unfinished = false
	return op, nil
}

// withRecreated adds to a failed operation on a nested stack what its run has recreated, also during its own rollback, and whether that
// run was only stopped.
func (e Executor) withRecreated(ctx context.Context, op runlog.Op) (runlog.Op, error) {
	if op.Status != runlog.OpFailed || op.ChildRun == "" {
		return op, nil
	}
	child, err := e.Log.Header(ctx, op.ChildRun)
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return op, fmt.Errorf("reading the run of nested stack %s: %w", op.LogicalID, err)
	}
	op.Recreated = child.Recreated
	if child.Cancelled() || child.Failure.HasCode(codes.Stopped) {
		op.Code = codes.Stopped
	}
	return op, nil
}
