package codes

// OutcomeUnknown is the code of the warning about an operation that was given up.
const OutcomeUnknown = "outcome_unknown"

// StackBusy is the code of a rollback or a drift check that finds another run at work on its stack.
const StackBusy = "stack_busy"

// Unresponsive is the code of a command that has stopped waiting for the control plane to admit its request.
const Unresponsive = "control_plane_unresponsive"

// IsStop reports whether the code of a failed operation means that its run has stopped it. Such an operation is not the cause of a failure.
func IsStop(code string) bool { return code == Stopped || code == Unfinished }
