package tasks

import "github.com/slipway-cdk/slipway/pkg/runlog"

// A control plane executes these commands immediately, in the same step in which it checks a request against the admission policy. The
// policy's rules need not list these commands.
const (
	// Approve is the command that submits a review for a run that is waiting for approval.
	Approve runlog.Command = "approve"
	// StateList lists the deployed stacks that an admission rule lets the caller access.
	StateList runlog.Command = "state-list"
	// StackView reads stacks for the console. A caller with any admission rule for a stack may see the names in its state. To see the values
	// too, the caller needs a rule that allows StatePull.
	StackView runlog.Command = "stack-view"
	// Audit searches the audit trail. Its records are run headers, which all callers may read.
	Audit runlog.Command = "audit"
)
