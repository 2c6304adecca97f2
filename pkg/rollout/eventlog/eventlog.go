// Package eventlog stores the events of rollouts and derives a rollout's status from them. The events go to the run log, the store that
// also has the events of runs such as deploys. A rollout has no run entry (header) there, so the recovery of interrupted runs never touches
// it.
package eventlog

import (
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/rollout"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// These are the types of the events that Slipway's Go code emits. The Starlark program that executes a rollout's steps emits further types.
// The events listed here are not sent to the rollout's callback URL.
const (
	// Started is a rollout's first event. It sets the Event fields By, Version and Message (the name of the file that lists the steps).
	Started = "com.slipway.rollout_started"
	// RunStarted means that the rollout has started a run, such as a deploy. Event.Run is the run's ID.
	RunStarted = "com.slipway.run_started"
	// Planned means that a step's changes were planned for an approver. It sets the Event fields Data (the step), Run, Version and Message
	// (the number of changes).
	Planned = "com.slipway.planned"
	// PolicyDecided reports a policy's verdict on a stage or step. It sets the Event fields Data.Resource, Data.DecisionID, Trigger, Result
	// and By (the policy).
	PolicyDecided = "com.slipway.policy_decided"
	// ApprovalDecided means that an approval request was decided or has expired. It sets the Event fields Data (from the request), Result,
	// By and Message (the approver's comment).
	ApprovalDecided = "com.slipway.approval_decided"
	// RevertStarted means that the environment Event.Data.Environment is being reverted to the version Event.Version.
	RevertStarted = "com.slipway.revert_started"
	// RevertSucceeded means that the environment Event.Data.Environment has been reverted to the version Event.Version.
	RevertSucceeded = "com.slipway.revert_succeeded"
	// RevertFailed means that the environment Event.Data.Environment could not be reverted to the version Event.Version. Data.Reason and
	// Data.Error say why.
	RevertFailed = "com.slipway.revert_failed"
	// Printed carries a line that the rollout's Starlark code has printed, in Event.Message.
	Printed = "com.slipway.printed"
	// Warned carries a warning in Event.Message.
	Warned = "com.slipway.warning"
	// Ended is a rollout's last event. Event.Result has the rollout's result.
	Ended = "com.slipway.rollout_ended"
)

// Event is one entry in a rollout's log.
type Event struct {
	// Number is the event's position in the rollout's log, starting at 1.
	Number  int          `json:"number"`
	Time    time.Time    `json:"time"`
	Type    string       `json:"type"`
	Data    rollout.Data `json:"data"`
	Message string       `json:"message,omitempty"`
	Run     string       `json:"runId,omitempty"`
	Trigger string       `json:"trigger,omitempty"`
	Result  string       `json:"result,omitempty"`
	By      string       `json:"by,omitempty"`
	// ByARN is the ARN of the role or user in By, if the admission policy names it.
	ByARN string `json:"byArn,omitempty"`
	// Version is the ID of the rollout whose cloud assembly is deployed.
	Version string `json:"versionId,omitempty"`
	// Until is when an approval request expires.
	Until time.Time `json:"until,omitzero"`
	// Steps lists the steps that the rollout will run. It is set only in a rollout's first event.
	Steps []rollout.Data `json:"steps,omitempty"`
	// Environments lists the rollout's environments in order, with their stacks. It is set only in a rollout's first event.
	Environments []Environment `json:"environments,omitempty"`
	// Sequence is the sort key for listing rollouts. It is set only in a rollout's first event.
	Sequence string `json:"sequence,omitempty"`
	// Commit and Subject describe the git commit of the version. The first event has both, and the end of a revert has Commit.
	Commit  string `json:"commit,omitempty"`
	Subject string `json:"subject,omitempty"`
	// Request is the requester's message. It is set only in a rollout's first event.
	Request string `json:"requestMessage,omitempty"`
	// Code identifies Message or Data.Error, if Slipway's logic depends on which it is.
	Code string `json:"code,omitempty"`
	// Advised has the commands that the event's texts advise.
	Advised diag.Advised `json:"advised,omitempty"`
}

// RevertReply is the value of Data.Reply that identifies the approval request for a revert.
const RevertReply = "revert"

// Reported reports whether the event is sent to the rollout's callback URL. The server at that URL considers a failed rollout finished, so
// the events of a subsequent revert are not sent.
func (e Event) Reported() bool {
	return !strings.HasPrefix(e.Type, "com.slipway.") && e.Data.Reply != RevertReply
}

// These are the statuses of a rollout that has not ended. The status of an ended rollout is a runlog.Result.
const (
	Running = "RUNNING"
	// Waiting means that the rollout is waiting for an approval.
	Waiting = "WAITING"
	// Expired means that the approval request timed out while no process was running the rollout.
	Expired = "EXPIRED"
)

// Summary is the current status of a rollout.
type Summary struct {
	ID         string    `json:"id"`
	Flow       string    `json:"flow"`
	Caller     string    `json:"caller"`
	Status     string    `json:"status"`
	StartedAt  time.Time `json:"startedAt"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
	// Stage, Step and Service identify the work in progress. A service is a stack in one environment. If several services are in progress,
	// Service is the first.
	Stage   *rollout.Data `json:"stage,omitempty"`
	Step    *rollout.Data `json:"step,omitempty"`
	Service *rollout.Data `json:"service,omitempty"`
	// Approval is the approval request that is waiting for a decision.
	Approval *rollout.Data `json:"approval,omitempty"`
	Failure  *rollout.Data `json:"failure,omitempty"`
	// ApprovalUntil is when the open approval request expires.
	ApprovalUntil time.Time `json:"approvalUntil,omitzero"`
	// Version is the ID of the rollout that supplied the cloud assembly. That is normally this rollout, but a retry reuses the assembly of
	// an earlier one. Version is empty for a revert.
	Version string `json:"version,omitempty"`
	// Commit is the git commit that the rollout deploys.
	Commit string `json:"commit,omitempty"`
	// Subject is the first line of the commit message.
	Subject string `json:"subject,omitempty"`
	// Paused is true if the status is RUNNING and the process that ran the rollout has ended. Only --local and --direct set it.
	Paused bool `json:"paused,omitempty"`
	// RunWait is set if the status is RUNNING and one of the rollout's runs waits, for example for the approval of an admission rule.
	RunWait *RunWait `json:"runWait,omitempty"`
	// services lists the stacks that the rollout is currently working on.
	services []rollout.Data
	// decision is the result of the last approval request before the failure.
	decision string
	// Complete is true if all steps have succeeded.
	Complete bool `json:"-"`
}

// Revert is the result of reverting an environment to an earlier version.
type Revert struct {
	Environment string `json:"environment"`
	Version     string `json:"version"`
	// Error says why the revert of the environment failed. It is empty if the revert succeeded.
	Error string `json:"error,omitempty"`
	// Note is a message that names the stacks that the revert left in place because the earlier version did not have them.
	Note string `json:"note,omitempty"`
	// LacksStacks is true if stacks of the earlier version are not deployed. Note then names them too.
	LacksStacks bool `json:"-"`
	// Stacks names the reverted stacks, if other stacks of the environment return to another version.
	Stacks string `json:"-"`
	// Commit is the git commit of the version.
	Commit string `json:"-"`
}

// Subject names what was reverted: the environment, or a part of it.
func (r Revert) Subject() string {
	if r.Stacks == "" {
		return r.Environment
	}
	return "the part of " + r.Environment + " with " + r.Stacks
}

// HasReason reports whether a failure has one of Slipway's own reason codes, such as "superseded". The failure may be nil.
func HasReason(failure *rollout.Data, code string) bool {
	return failure != nil && failure.Reason == spec.ReasonPrefix+code
}

// fillInCode gives an event that was stored without a code the one that NeedsNewRollout or Reverts tests.
func (e *Event) fillInCode() {
	switch {
	case e.Code != "":
	case e.Type == rollout.StepFailed && codes.OfMessage("", e.Data.Error) == codes.NeedsNewRollout:
		e.Code = codes.NeedsNewRollout
	case (e.Type == RevertSucceeded || e.Type == RevertFailed) && codes.OfMessage("", e.Message) == codes.RevertLacksStacks:
		e.Code = codes.RevertLacksStacks
	}
}

// NeedsNewRollout reports whether a rollout's last failure is one that a retry can't fix.
func NeedsNewRollout(events []Event) bool {
	for _, e := range slices.Backward(events) {
		if e.Type == rollout.StepFailed {
			return e.Code == codes.NeedsNewRollout
		}
	}
	return false
}

// Reverts returns the result for each reverted environment in events.
func Reverts(events []Event) (list []Revert) {
	for _, e := range events {
		if e.Type == RevertSucceeded || e.Type == RevertFailed {
			list = append(list, Revert{
				Environment: e.Data.Environment, Version: e.Version, Error: e.Data.Error, Note: e.Message,
				LacksStacks: e.Code == codes.RevertLacksStacks, Stacks: e.Data.Service, Commit: e.Commit,
			})
		}
	}
	return list
}

// Expire updates the status if the open approval request has timed out. This is needed with --local and --direct, where there may be no
// running process to report the timeout.
func (s *Summary) Expire(now time.Time) {
	if s.Status == Waiting && !s.ApprovalUntil.IsZero() && now.After(s.ApprovalUntil) {
		s.Status = Expired
	}
}

// Over reports whether the rollout has ended, so that no more events will follow.
func (s *Summary) Over() bool { return !s.FinishedAt.IsZero() }

// Add updates the summary with the next events.
func (s *Summary) Add(events ...Event) {
	for _, e := range events {
		switch e.Type {
		case Started:
			s.Flow = e.Message
			s.Caller = e.By
			s.StartedAt = e.Time
			s.Status = Running
			s.Version = e.Version
			s.Commit = e.Commit
			s.Subject = e.Subject
		case rollout.StageStarted:
			s.Stage = &e.Data
		case rollout.StageSucceeded, rollout.StageFailed:
			s.Stage = nil
		case rollout.StepStarted:
			s.Step = &e.Data
		case rollout.StepSucceeded:
			s.Step = nil
		case rollout.StepFailed:
			s.Step = nil
			s.Failure = &e.Data
			s.setApproval(nil, time.Time{})
		case rollout.ServiceStarted:
			s.setServices(append(s.inProgress(), e.Data))
		case rollout.ServiceSucceeded, rollout.ServiceFailed:
			s.setServices(slices.DeleteFunc(s.inProgress(), func(d rollout.Data) bool {
				return d.Environment == e.Data.Environment && d.Service == e.Data.Service
			}))
		case rollout.ApprovalRequested:
			s.setApproval(&e.Data, e.Until)
		case ApprovalDecided:
			if s.Failure == nil {
				s.decision = e.Result
			}
			s.setApproval(nil, time.Time{})
		case RevertSucceeded, RevertFailed:
			s.setApproval(nil, time.Time{})
		case rollout.RolloutSucceeded:
			s.Complete = true
		case Ended:
			s.FinishedAt = e.Time
			s.Status = e.Result
		}
	}
}

func (s *Summary) setApproval(request *rollout.Data, until time.Time) {
	s.Approval = request
	s.ApprovalUntil = until
	s.Status = Running
	if request != nil {
		s.Status = Waiting
	}
}

// inProgress returns a copy of the list of stacks that the rollout is currently working on.
func (s *Summary) inProgress() []rollout.Data {
	return slices.Clone(s.services)
}

func (s *Summary) setServices(services []rollout.Data) {
	s.services = services
	s.Service = nil
	if len(services) > 0 {
		s.Service = &services[0]
	}
}

// CloseOut returns the events that mark the stage, step and stacks in progress as failed. The rollout's Starlark program normally emits
// these events itself. CloseOut is used if the program stopped before it could.
func (s *Summary) CloseOut(reason, message string) []Event {
	var out []Event
	failed := func(event string, about *rollout.Data) {
		data := *about
		data.Reason = reason
		data.Error = message
		out = append(out, Event{Type: event, Data: data})
	}
	for _, service := range s.inProgress() {
		failed(rollout.ServiceFailed, &service)
	}
	switch {
	case s.Failure != nil || s.Complete:
	case s.Step != nil:
		failed(rollout.StepFailed, s.Step)
	case s.Stage != nil:
		failed(rollout.StepFailed, s.Stage)
	default:
		failed(rollout.StepFailed, &rollout.Data{Position: []int{}})
	}
	if s.Stage != nil {
		out = append(out, Event{Type: rollout.StageFailed, Data: *s.Stage})
	}
	return out
}
