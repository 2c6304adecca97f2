package wave

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Touched: the operation is an update that has failed, and may have come half-way before it did.
func Touched(op runlog.Op) bool {
	return op.Status == runlog.OpFailed && op.Action == string(plan.ActionUpdate) && op.Error != nil &&
		op.Error.Code != Unresolvable && op.Error.Code != NotInvoked && !op.NoEffect && !Unfinished(op)
}

// Unfinished: the operation is about a nested stack, whose run has failed and has not brought it back to what it was. The stack's
// own rollback journal says what can be taken back.
func Unfinished(op runlog.Op) bool {
	return op.Status == runlog.OpFailed && op.Error != nil && op.Error.Code == StackUnfinished
}

// Postponed reports whether the operation is a delete that AWS will accept only hours later. It does not fail a deploy.
func Postponed(op runlog.Op) bool {
	return op.Status == runlog.OpSkipped && op.Reason == ReasonReplicated
}

// ReasonReplicated is the reason of such an operation.
const ReasonReplicated = "Lambda@Edge still has replicas of the function, and CloudFront takes hours to remove them"

// StackUnfinished marks such an operation.
const StackUnfinished = "StackUnfinished"

// Unresolvable marks an operation that was refused before any call.
const Unresolvable = "Unresolvable"

// NotInvoked marks an operation whose function has never run.
const NotInvoked = "NotInvoked"
