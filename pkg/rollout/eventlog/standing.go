package eventlog

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// RequestExpired is the Result of the event ApprovalDecided if nobody has decided the request in time.
const RequestExpired = "expired"

// engineReasonPrefix begins the reasons of the Starlark program that executes a rollout's steps.
const engineReasonPrefix = "com.gitlab.cd.reason."

// PauseCheck reports whether no process runs an unfinished rollout. It is nil on a control plane.
type PauseCheck func(ctx context.Context, id string) (bool, error)

// Observe adds to a summary of the given events what no event reports: that its request has expired, that it is paused, and what its
// runs wait for.
func (l Log) Observe(ctx context.Context, s *Summary, events []Event, now time.Time, paused PauseCheck) (err error) {
	s.Expire(now)
	s.Paused = false
	if paused != nil && (s.Status == Running || s.Status == Waiting) {
		if s.Paused, err = paused(ctx, s.ID); err != nil {
			return fmt.Errorf("checking the process of rollout %s: %w", s.ID, err)
		}
	}

	s.RunWait, err = l.RunWait(ctx, events)
	return err
}

// StandingOf returns the standing of a rollout that Observe has completed.
func StandingOf(s Summary) standing.Standing {
	f := standing.Facts{Dead: s.Paused, Resumable: true}
	switch {
	case s.Over():
		f.Result = runlog.Result(s.Status)
		f.Code = s.failureCode()
	case s.Status == Expired: // The next process that runs the rollout can only end it.
		f.Result = runlog.ResultFailed
		f.Code = codes.ApprovalExpired
	case s.Status == Waiting:
		f.Wait = runlog.ForApproval
	case s.RunWait != nil:
		f.Wait = s.RunWait.For
	}
	return standing.Of(f)
}

// StandingOfReason returns the standing of a step, a stack or a revert that has failed for a reason.
func StandingOfReason(reason string) standing.Standing {
	return standing.Of(standing.Facts{Result: runlog.ResultFailed, Code: codeOf(reason)})
}

// StandingOfFailure returns the standing that a rollout's failure gives it, even while its revert is still open.
func StandingOfFailure(s Summary) standing.Standing {
	return standing.Of(standing.Facts{Result: runlog.ResultFailed, Code: s.failureCode()})
}

// StandingOfEvent returns how the stack, the step or the revert of an event has ended, if the event reports its failure. It is "" for any
// other event. s is the summary of the event's rollout.
func StandingOfEvent(s Summary, e Event) standing.Standing {
	switch {
	case e.Type == rollout.ServiceFailed && e.Code == codes.NotBegun:
		return standing.NotBegun
	case e.Type == rollout.ServiceFailed, e.Type == RevertFailed:
		return StandingOfReason(e.Data.Reason)
	case e.Type == rollout.StepFailed, e.Type == rollout.StageFailed:
		return StandingOfFailure(s)
	}
	return ""
}

// failureCode returns the code that a run would have with the rollout's failure. The reasons don't tell an expired request from one that
// could not be made, or from a rejected revert, so the decision counts too.
func (s *Summary) failureCode() string {
	switch {
	case s.Failure == nil:
		return ""
	case s.decision == spec.Reject:
		return codes.Rejected
	case s.decision == RequestExpired:
		return codes.ApprovalExpired
	}
	return codeOf(s.Failure.Reason)
}

// codeOf returns the code that a run would have for the reason of a failure. It is "" for a driver's reason, which can be any text.
func codeOf(reason string) string {
	code, own := strings.CutPrefix(reason, spec.ReasonPrefix)
	if !own {
		code, own = strings.CutPrefix(reason, engineReasonPrefix)
	}

	switch {
	case !own:
		return ""
	case code == announce.ReasonRejected:
		return codes.Rejected
	case code == codes.NotAllowed || code == "policy_denied":
		return codes.NotAdmitted
	}
	return code
}

// PendingOf returns the approval that a rollout waits for, or nil. That is its own request, or else the request of one of its runs.
func PendingOf(s Summary) *standing.Pending {
	switch {
	case StandingOf(s) != standing.NeedsApproval:
		return nil
	case s.Approval != nil:
		return &standing.Pending{Rollout: s.ID, Environment: s.Approval.Environment, Reason: s.Approval.Reason, Until: s.ApprovalUntil}
	case s.RunWait != nil:
		return s.RunWait.Pending()
	}
	return nil
}
