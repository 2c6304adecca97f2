package runlog

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// The values of Waiting.For.
const (
	ForApproval = "approval"
	ForQueue    = "queue"
	ForRun      = "run"
	ForLock     = "lock"
)

// Waiting says what a run waits for.
type Waiting struct {
	// For is the kind of wait: "approval", "queue", "lock", or "run". The value "run" means waiting for an earlier deploy, upload or rollout.
	For string `json:"for,omitempty"`
	// Reason is a human-readable description of the wait.
	Reason string `json:"reason,omitempty"`
	// Advised has the commands that Reason advises.
	Advised diag.Advised `json:"advised,omitempty"`
	// Run is the ID of the run that must end first: either the earlier run, or the run that holds the lock.
	Run string `json:"run,omitempty"`
	// ApprovalUntil is when the run's request for approval expires. It is zero for any other wait.
	ApprovalUntil time.Time `json:"approvalUntil,omitzero"`
	// Changes counts the planned changes that need the approval, as in "1 to create, 2 to update".
	Changes string `json:"changes,omitempty"`
	// Place is the run's position in the queue, starting at 1. It is 0 if the run is waiting for an approval.
	Place int `json:"place,omitempty"`
}

// Kind returns w.For, or "" if w is nil.
func (w *Waiting) Kind() string {
	if w == nil {
		return ""
	}
	return w.For
}
