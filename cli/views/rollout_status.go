package views

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// Heading returns the rollout's status for the heading of a report, such as "NEEDS APPROVAL".
func (r *RolloutDocument) Heading() string { return string(eventlog.StandingOf(r.Summary)) }

// RolloutJSON prints a rollout as a JSON document.
func (s *Streams) RolloutJSON(r *RolloutDocument) error {
	r.Standing = eventlog.StandingOf(r.Summary)
	r.Pending = eventlog.PendingOf(r.Summary)
	return WriteJSON(s.Out, r)
}

// statusSentence returns the rollout's status, and what it waits for.
func (r *RolloutDocument) statusSentence() string {
	status := r.Heading()
	switch {
	case r.Over():
		return status + " after " + Elapsed(r.FinishedAt.Sub(r.StartedAt)) + "."
	case r.Paused:
		return status + ", because its process has ended. " + diag.Slipway("runs watch", r.ID).String() + " resumes it."
	case r.Failure != nil && r.Status == eventlog.Waiting:
		return status + " for its revert."
	case r.RunWait != nil:
		return status + ". " + r.RunWaitSentence().Plain
	}
	return status + "."
}

// RunWaitSentence says what the rollout's run waits for. It advises no approval that would be refused. RunWait must be set.
func (r *RolloutDocument) RunWaitSentence() diag.Text {
	if why := r.Actions.CannotApprove; why != nil && r.RunWait.Pending() != nil {
		return obstacleSentences(*why)
	}
	return r.RunWait.Sentence()
}

// adviseOnRequest says how a rollout's open request can be decided, or why it can't.
func (s *Streams) adviseOnRequest(r *RolloutDocument) {
	pending := eventlog.PendingOf(r.Summary)
	switch why := r.Actions.CannotApprove; {
	case why != nil && why.Code != codes.NotAdmitted:
		s.Notice("%s", obstacleSentences(*why))
	case pending == nil:
	case why != nil:
		s.Notice("An approver can run %s. The admission policy does not let you decide it.", pending.Command())
	default:
		s.Notice("Approve it with %s, or stop it with `reject`.", pending.Command())
	}
}

// obstacleSentences says why a decision is impossible, and what to do next.
func obstacleSentences(why diag.Diagnostic) diag.Text {
	text := strings.TrimSuffix(texts.JoinNonEmpty(": ", why.Summary, why.Detail), ".") + "."
	return why.Advised.Of(texts.JoinNonEmpty(" ", strings.ToUpper(text[:1])+text[1:], why.Next))
}

// failureTitle begins the error of a rollout that has a failure.
func failureTitle(s eventlog.Summary) string {
	switch ending := eventlog.StandingOfFailure(s); ending {
	case standing.Cancelled, standing.Rejected, standing.Refused:
		return "the rollout was " + strings.ToLower(string(ending))
	case standing.Expired:
		return "the rollout was not approved in time"
	default:
		return "the rollout has failed"
	}
}

// eventTitle returns the words for the type of an event, such as "step started" or "step refused".
func eventTitle(s eventlog.Summary, e eventlog.Event) string {
	title := strings.ReplaceAll(lastWord(e.Type), "_", " ")
	ending := strings.ToLower(string(eventlog.StandingOfEvent(s, e)))
	return strings.Replace(title, "failed", cmp.Or(ending, "failed"), 1)
}

// withoutRepeatedError leaves a failure's text to the first event that is to blame for it. The program reports the error of a deployment
// for each of its stacks, and then for the step.
func withoutRepeatedError(e eventlog.Event, earlier []eventlog.Event) eventlog.Event {
	if e.Type != rollout.ServiceFailed && e.Type != rollout.StepFailed {
		return e
	}

	hasPrinted := func(other eventlog.Event) bool {
		return other.Type == rollout.ServiceFailed && other.Code != codes.NotBegun && other.Data.Error == e.Data.Error
	}
	if e.Code == codes.NotBegun || slices.ContainsFunc(earlier, hasPrinted) {
		e.Data.Error = ""
		e.Data.Reason = ""
	}
	return e
}
