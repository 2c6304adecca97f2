package tasks

import "github.com/slipway-cdk/slipway/pkg/runlog"

// The commands that a control plane executes during admission. They need no rule in the admission policy.
const (
	// Approve reviews a run that waits for approval.
	Approve runlog.Command = "approve"
	// StateList lists the deployed stacks for which the caller has a rule.
	StateList runlog.Command = "state-list"
	// StackView reads stacks for the console. It returns names under any rule, and values only under a rule with StatePull.
	StackView runlog.Command = "stack-view"
	// Audit searches the audit trail. Its records are run headers, which all callers may read.
	Audit runlog.Command = "audit"
)
