package tasks

import "github.com/slipway-cdk/slipway/pkg/runlog"

// The commands that a control plane executes during admission. They need no rule in the admission policy.
const (
	// Approve reviews a run that waits for approval.
	Approve runlog.Command = "approve"
	// StateList lists the deployed stacks for which the caller has a rule.
	StateList runlog.Command = "state-list"
	// Audit searches the audit trail. Its records are run headers, which all callers may read.
	Audit runlog.Command = "audit"
)
