package tasks

import "github.com/slipway-cdk/slipway/pkg/store/runlog"

// A control plane executes these commands immediately, while it checks whether the caller may make the request. The rules of its admission
// policy (who may do what to which stack) need not list these commands.
const (
	// Approve is the command that submits a review for a run that is waiting for approval.
	Approve runlog.Command = "approve"
	// StateList lists the deployed stacks that an admission rule lets the caller access.
	StateList runlog.Command = "state-list"
	// StackView reads stacks for the web console. A caller may see the names in a stack's state if any rule of the admission policy covers
	// that caller and stack. To see the values too, the caller needs a rule that allows StatePull.
	StackView runlog.Command = "stack-view"
	// Audit is the command that searches the audit trail. The trail contains only the summaries of runs, which every caller may read.
	Audit runlog.Command = "audit"
	// Doctor assumes execution roles as a deploy would, and reports their permissions and the asset storage of their accounts.
	Doctor runlog.Command = "doctor"
)

// Freeze begins or ends a freeze. A control plane executes it immediately too, but a rule must list it.
const Freeze runlog.Command = "freeze"
