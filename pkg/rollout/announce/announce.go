// Package announce has the content of the notifications about a rollout. Every function that sends notifications links it, so it must not
// import pkg/rollout, which brings the interpreters of CEL and Starlark with it.
package announce

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// PlanLocation is an account and a region.
type PlanLocation struct {
	Account string `json:"account"`
	Region  string `json:"region"`
}

// Notice announces an approval request to people who are not allowed to see the plans. It contains the numbers of changes, but no values.
type Notice struct {
	Rollout string `json:"rolloutId"`
	// Message says why an approval is needed.
	Message string `json:"message"`
	// Command is the command line that approves the request.
	Command string       `json:"command"`
	Caller  string       `json:"caller"`
	Until   time.Time    `json:"until"`
	Plans   []NoticePlan `json:"plans"`
	// Stacks are the rollout's stacks, for the attributes of the message.
	Stacks []addrs.StackRef `json:"-"`
}

// NoticePlan is the part of a step's plan that is included in a Notice.
type NoticePlan struct {
	Environment string         `json:"environment"`
	Locations   []PlanLocation `json:"locations"`
	Commit      string         `json:"commit,omitempty"`
	Subject     string         `json:"subject,omitempty"`
	Summary     string         `json:"summary"`
}

// Outcome announces the end of a rollout, or of the revert of one environment. It has no values and no error texts.
type Outcome struct {
	Rollout string `json:"rolloutId"`
	Caller  string `json:"caller"`
	// Result is SUCCEEDED, PARTIAL or FAILED.
	Result string `json:"result"`
	Commit string `json:"commit,omitempty"`
	// RevertedTo is the version that a revert returns to. It is empty for the end of a rollout.
	RevertedTo string `json:"revertedTo,omitempty"`
	// Stage and Environment say where a rollout has failed, or which environment is reverted.
	Stage       string `json:"stage,omitempty"`
	Environment string `json:"environment,omitempty"`
	// Reason is the code of the failure, such as "alarm_fired".
	Reason string `json:"reason,omitempty"`
	// Stacks are the stacks of the rollout or of the reverted environment, for the attributes of the message.
	Stacks []addrs.StackRef `json:"-"`
}

// ReasonSuperseded is the Outcome.Reason of a rollout whose place a newer one has taken. Its result is PARTIAL.
const ReasonSuperseded = "superseded"

// These values of Outcome.Reason mean that a person has stopped the rollout.
const (
	ReasonCancelled = "cancelled"
	ReasonRejected  = "approval_denied"
)
