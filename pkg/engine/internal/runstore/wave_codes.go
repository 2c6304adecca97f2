package runstore

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// MayHaveUpdated reports whether the operation is a failed update that may have changed its resource in part. It is false for an
// unfinished update, whose writes are known.
func MayHaveUpdated(op runlog.Op) bool {
	return op.Status == runlog.OpFailed && op.Action == plan.ActionUpdate && op.Error != nil &&
		op.Error.Code != CodeUnresolvable && op.Error.Code != CodeNotInvoked && !op.NoEffect && !NestedUnfinished(op) && !op.Unfinished
}

// TookEffect reports whether the operation counts as done for the state and for a rollback: it has succeeded, or is unfinished.
func TookEffect(op runlog.Op) bool { return op.Status == runlog.OpSucceeded || op.Unfinished }

// Stopped reports whether the operation has failed only because its run was stopping.
func Stopped(op runlog.Op) bool {
	return op.Status == runlog.OpFailed && (op.Code == codes.Stopped || op.Code == codes.Unfinished)
}

// SpreadDespiteStop reports whether the operation has spread its version although its run was stopping, for example because the role may
// not stop a canary. A cancelled run must then keep its rollback journal.
func SpreadDespiteStop(op runlog.Op) bool {
	return op.Status == runlog.OpSucceeded && op.Leaves != "" && !op.StoppingSince.IsZero()
}

// NestedUnfinished reports whether the operation is a nested stack whose run has failed without restoring its previous state. The nested
// stack's own rollback journal lists what can be reverted.
func NestedUnfinished(op runlog.Op) bool {
	return op.Status == runlog.OpFailed && op.Error != nil && op.Error.Code == CodeStackUnfinished
}

// ReportedAction returns the action that events and errors name for an operation with the planned action, which may be empty. An unfinished
// nested stack is stored as an update, also if it was being created or deleted.
func ReportedAction(op runlog.Op, planned plan.Action) plan.Action {
	if NestedUnfinished(op) && planned != "" {
		return planned
	}
	return op.Action
}

// Postponed reports whether the operation is a delete that AWS will accept only hours later. It does not fail a deploy.
func Postponed(op runlog.Op) bool {
	return op.Status == runlog.OpSkipped && op.Code == codes.DeletePostponed
}

// ReasonReplicated is the reason of a postponed delete.
const ReasonReplicated = "Lambda@Edge still has replicas of the function, and CloudFront takes hours to remove them"

// CodeStackUnfinished is the error code of an operation for which NestedUnfinished is true.
const CodeStackUnfinished = "StackUnfinished"

// CodeUnresolvable is the error code of an operation that was refused before any call to AWS.
const CodeUnresolvable = "Unresolvable"

// CodeNotInvoked is the error code of an operation whose function has never run.
const CodeNotInvoked = "NotInvoked"

// ReasonNotRepeated is the reason of an update or a delete that a recovery has not sent again, or of a create that it has given up. It
// may have taken effect.
const ReasonNotRepeated = "its outcome is unknown, because the run has lost its lock"

// NotRepeated reports whether the operation has ended with ReasonNotRepeated.
func NotRepeated(op runlog.Op) bool {
	return op.Status == runlog.OpSkipped && op.Code == codes.NotRepeated
}

// Unchanged reports whether the operation turned out to have nothing to do. Its resource counts as unchanged.
func Unchanged(op runlog.Op) bool { return op.Code == codes.Unchanged }

// AlreadyPublished reports whether every destination already had the operation's asset.
func AlreadyPublished(op runlog.Op) bool { return op.Code == codes.AlreadyPublished }

// Cancelled reports whether the operation was skipped only because its run was cancelled.
func Cancelled(op runlog.Op) bool { return op.Code == codes.Cancelled }
