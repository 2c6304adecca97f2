// Package codes has the codes of diagnostics that Slipway's own logic depends on. A message may be reworded, but its code stays, because
// runs store it and users' programs read it.
package codes

// The codes of a run that has ended before it changed anything.
const (
	NotAdmitted        = "not_admitted"
	WrongExecutionName = "wrong_execution_name"
	Rejected           = "rejected"
	ApprovalExpired    = "approval_expired"
	StalePlan          = "stale_plan"
	StackLocked        = "stack_locked"
)
