package runlog

import "time"

// The values of Waiting.For.
const (
	ForApproval = "approval"
	ForQueue    = "queue"
	ForRun      = "run"
	ForLock     = "lock"
)

// Waiting says what a run waits for.
type Waiting struct {
	// For is "approval", "queue", "run" for an earlier upload or rollout, or "lock". Release 0.3.0 does not set it.
	For string `json:"for,omitempty"`
	// Reason describes the wait for people.
	Reason string `json:"reason,omitempty"`
	// Run is the run whose end is awaited: the earlier one, or the holder of the lock.
	Run string `json:"run,omitempty"`
	// ApprovalUntil is when the run's request for approval expires. It is zero for any other wait.
	ApprovalUntil time.Time `json:"approvalUntil,omitzero"`
	// Place is the run's place among those that wait for the same thing, counted from 1. It is 0 for an approval.
	Place int `json:"place,omitempty"`
}

// Kind returns For, also for a header of release 0.3.0. It returns "" if w is nil.
func (w *Waiting) Kind() string {
	switch {
	case w == nil:
		return ""
	case w.For != "":
		return w.For
	case w.Place > 0:
		return ForQueue
	}
	return ForApproval
}
