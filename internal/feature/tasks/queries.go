package tasks

import "github.com/slipway-cdk/slipway/pkg/runlog"

// The commands that a control plane answers while it admits them. No rule has to name them.
const (
	// Approve reviews a run that waits for approval.
	Approve runlog.Command = "approve"
	// StateList lists the deployed stacks for which the caller has a rule.
	StateList runlog.Command = "state-list"
	// Audit searches the audit trail. Its records are run headers, which all callers may read.
	Audit runlog.Command = "audit"
)
