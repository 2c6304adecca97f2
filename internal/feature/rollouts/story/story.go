// Package story is what people can know of rollouts: their events in the run log, and where a rollout stands by them. A rollout is
// no run and has no header there, so nothing that settles runs meets it.
package story

import (
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// The events that Slipway adds to those of the engine. No receiver gets them.
const (
	Started         = "com.slipway.rollout_started"  // Message names the flow; By
	RunStarted      = "com.slipway.run_started"      // Run
	PolicyDecided   = "com.slipway.policy_decided"   // Data.Resource, Data.DecisionID, Trigger, Result; By is the policy
	ApprovalDecided = "com.slipway.approval_decided" // the request's Data, Result, By; Message is the comment
	Printed         = "com.slipway.printed"          // Message, of a driver
	Warned          = "com.slipway.warning"          // Message
	Ended           = "com.slipway.rollout_ended"    // Result; it is the last
)

// Event is one line of a rollout's story.
type Event struct {
	// Number counts the events of a rollout, from 1.
	Number  int          `json:"number"`
	Time    time.Time    `json:"time"`
	Type    string       `json:"type"`
	Data    rollout.Data `json:"data"`
	Message string       `json:"message,omitempty"`
	Run     string       `json:"runId,omitempty"`
	Trigger string       `json:"trigger,omitempty"`
	Result  string       `json:"result,omitempty"`
	By      string       `json:"by,omitempty"`
	// Steps are those of the flow, on the first event.
	Steps []rollout.Data `json:"steps,omitempty"`
}

// Reported tells the events that a receiver gets.
func (e Event) Reported() bool { return !strings.HasPrefix(e.Type, "com.slipway.") }

// Where a rollout stands before it has one of the results of runs.
const (
	Running = "RUNNING"
	Waiting = "WAITING" // for an approval
)

// Summary is where a rollout stands.
type Summary struct {
	ID         string    `json:"id"`
	Flow       string    `json:"flow"`
	Caller     string    `json:"caller"`
	Status     string    `json:"status"`
	StartedAt  time.Time `json:"startedAt"`
	FinishedAt time.Time `json:"finishedAt,omitzero"`
	// Stage, Step and Service have started and not ended. Approval is the open request.
	Stage    *rollout.Data `json:"stage,omitempty"`
	Step     *rollout.Data `json:"step,omitempty"`
	Service  *rollout.Data `json:"service,omitempty"`
	Approval *rollout.Data `json:"approval,omitempty"`
	Failure  *rollout.Data `json:"failure,omitempty"`
	// Complete: all steps have succeeded.
	Complete bool `json:"-"`
}

// Over reports whether nothing more will be told.
func (s *Summary) Over() bool { return !s.FinishedAt.IsZero() }

// Add takes in the next events.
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

// CloseOut returns the events that end what has begun, for a rollout whose program tells no more.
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
