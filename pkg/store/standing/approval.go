package standing

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Pending is an approval that somebody has to give before a run or a rollout goes on. A rollout waits either for a request of its own,
// or for the approval that an admission rule demands of one of its runs.
type Pending struct {
	// Run or Rollout is the ID of the one that has made the request. Exactly one of them is set.
	Run     string `json:"runId,omitempty"`
	Rollout string `json:"rolloutId,omitempty"`
	// Environment is set if the request is for one environment of a rollout.
	Environment string `json:"environment,omitempty"`
	// Reason says what is to be approved.
	Reason string `json:"reason,omitempty"`
	// Until is when the request expires. It is zero if that is not known.
	Until time.Time `json:"until,omitzero"`
}

// PendingOf returns the approval that a run waits for, or nil.
func PendingOf(h runlog.Header) *Pending {
	if OfRun(h, false) != NeedsApproval {
		return nil
	}
	return &Pending{Run: h.RunID, Reason: h.Waiting.Reason, Until: h.Waiting.ApprovalUntil.UTC()}
}

// ID returns the argument of `slipway runs approve` and `slipway runs reject`.
func (p Pending) ID() string {
	if p.Run != "" {
		return p.Run
	}
	return p.Rollout
}

// Command returns the command that gives the approval.
func (p Pending) Command() diag.Command { return diag.Slipway("runs approve", p.ID()) }

// Actions says why a reviewer can't decide a pending approval now. Each field is the error that the decision would get, or nil if the
// decision is possible. Views offer only the possible decisions.
type Actions struct {
	CannotApprove *diag.Diagnostic `json:"cannotApprove,omitempty"`
	CannotReject  *diag.Diagnostic `json:"cannotReject,omitempty"`
}

// OnlyReject returns the actions of a request that can be rejected, but not approved. Both are possible if why is empty.
func OnlyReject(why diag.Diagnostics) Actions {
	if len(why) == 0 {
		return Actions{}
	}
	return Actions{CannotApprove: &why[0]}
}

// Neither returns the actions of a request that can't be decided. Both are possible if why is empty.
func Neither(why diag.Diagnostics) Actions {
	a := OnlyReject(why)
	a.CannotReject = a.CannotApprove
	return a
}

// Check returns the error of an approval, or else of a rejection. It returns nil if that decision is possible.
func (a Actions) Check(approve bool) error {
	why := a.CannotReject
	if approve {
		why = a.CannotApprove
	}

	if why == nil {
		return nil
	}
	return diag.Diagnostics{*why}
}
