// Package eventlog stores the events of rollouts in the run log and derives a rollout's status from them. A rollout is not a run and has no
// header in the run log, so the recovery of interrupted runs never touches it.
package eventlog

import (
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// The event types that Slipway adds to those of the Starlark engine, each with the fields that it sets. They are not sent to the
// receiver.
const (
	Started         = "com.slipway.rollout_started"  // By; Message is the name of the flow
	RunStarted      = "com.slipway.run_started"      // Run
	PolicyDecided   = "com.slipway.policy_decided"   // Data.Resource, Data.DecisionID, Trigger, Result; By is the policy
	ApprovalDecided = "com.slipway.approval_decided" // the request's Data, Result, By; Message is the comment
	Printed         = "com.slipway.printed"          // Message is what a driver printed
	Warned          = "com.slipway.warning"          // Message
	Ended           = "com.slipway.rollout_ended"    // Result; this is the last event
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
	// Steps lists the steps of the flow. Only the first event has it.
	Steps []rollout.Data `json:"steps,omitempty"`
}

// Reported reports whether the event is sent to the receiver.
func (e Event) Reported() bool { return !strings.HasPrefix(e.Type, "com.slipway.") }

// The statuses of a rollout that has not ended. Afterwards, its status is a runlog.Result.
const (
	Running = "RUNNING"
	Waiting = "WAITING" // for an approval
)

// Summary is the current status of a rollout.
type Summary struct {
	ID         string    `json:"id"`
	Flow       string    `json:"flow"`
	Caller     string    `json:"caller"`
	Status     string    `json:"status"`
	StartedAt  time.Time `json:"startedAt"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
	// Stage, Step and Service are the ones in progress. Approval is the open approval request.
	Stage    *rollout.Data `json:"stage,omitempty"`
	Step     *rollout.Data `json:"step,omitempty"`
	Service  *rollout.Data `json:"service,omitempty"`
	Approval *rollout.Data `json:"approval,omitempty"`
	Failure  *rollout.Data `json:"failure,omitempty"`
	// Complete is true if all steps have succeeded.
	Complete bool `json:"-"`
}

// Over reports whether the rollout has ended, so that no more events will follow.
func (s *Summary) Over() bool { return !s.FinishedAt.IsZero() }

// Add updates the summary with the next events.
func (s *Summary) Add(events ...Event) {
	for _, e := range events {
		switch e.Type {
		case Started:
			s.Flow, s.Caller, s.StartedAt, s.Status = e.Message, e.By, e.Time, Running
		case rollout.StageStarted:
			s.Stage = &e.Data
		case rollout.StageSucceeded, rollout.StageFailed:
			s.Stage = nil
		case rollout.StepStarted:
			s.Step = &e.Data
		case rollout.StepSucceeded:
			s.Step = nil
		case rollout.StepFailed:
			s.Step, s.Approval, s.Failure, s.Status = nil, nil, &e.Data, Running
		case rollout.ServiceStarted:
			s.Service = &e.Data
		case rollout.ServiceSucceeded, rollout.ServiceFailed:
			s.Service = nil
		case rollout.ApprovalRequested:
			s.Approval, s.Status = &e.Data, Waiting
		case ApprovalDecided:
			s.Approval, s.Status = nil, Running
		case rollout.RolloutSucceeded:
			s.Complete = true
		case Ended:
			s.FinishedAt, s.Status = e.Time, e.Result
		}
	}
}

// CloseOut returns the events that mark the service, step and stage in progress as failed. It is for a program that has stopped without
// emitting them.
func (s *Summary) CloseOut(reason, message string) []Event {
	var out []Event
	failed := func(event string, about *rollout.Data) {
		data := *about
		data.Reason, data.Error = reason, message
		out = append(out, Event{Type: event, Data: data})
	}
	if s.Service != nil {
		failed(rollout.ServiceFailed, s.Service)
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
