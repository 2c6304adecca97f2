package runstore

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// CodeTouched: the operation is an update that has failed, and may have come half-way before it did.
func CodeTouched(op runlog.Op) bool {
	return op.Status == runlog.OpFailed && op.Action == string(plan.ActionUpdate) && op.Error != nil &&
		op.Error.Code != CodeUnresolvable && op.Error.Code != CodeNotInvoked && !op.NoEffect && !CodeUnfinished(op)
}

// CodeUnfinished: the operation is about a nested stack, whose run has failed and has not brought it back to what it was. The stack's
// own rollback journal says what can be taken back.
func CodeUnfinished(op runlog.Op) bool {
	return op.Status == runlog.OpFailed && op.Error != nil && op.Error.Code == CodeStackUnfinished
}

// CodePostponed reports whether the operation is a delete that AWS will accept only hours later. It does not fail a deploy.
func CodePostponed(op runlog.Op) bool {
	return op.Status == runlog.OpSkipped && op.Reason == ReasonReplicated
}

// ReasonReplicated is the reason of such an operation.
const ReasonReplicated = "Lambda@Edge still has replicas of the function, and CloudFront takes hours to remove them"

// CodeStackUnfinished marks such an operation.
const CodeStackUnfinished = "StackUnfinished"

// CodeUnresolvable marks an operation that was refused before any call.
const CodeUnresolvable = "Unresolvable"

// CodeNotInvoked marks an operation whose function has never run.
const CodeNotInvoked = "NotInvoked"
