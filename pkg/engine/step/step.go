// Package step defines the planner function's responses to the state machine.
package step

import (
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
)

// Kind tells the state machine what to do next.
type Kind string

// The kinds of step.
const (
	Open     Kind = "OPEN" // the run is admitted and has to be opened
	Next     Kind = "NEXT" // request the next decision
	Wave     Kind = "WAVE"
	Wait     Kind = "WAIT"
	Continue Kind = "CONTINUE" // continue in a successor execution, because the history is long
	Done     Kind = "DONE"
	Refused  Kind = "REFUSED" // the run is closed and has changed nothing
	Ended    Kind = "ENDED"   // the run is closed and has done its work
)

// Step is the planner's response to open and next.
type Step struct {
	RunID string `json:"runId"`
	Kind  Kind   `json:"kind"`
	// Decision is the number of the decision to request next.
	Decision int `json:"decision"`
	// Wave, Epoch, Slice and Items describe a wave. Slice is how many seconds one invocation of a provisioner may take.
	Wave  int    `json:"wave,omitempty"`
	Epoch int    `json:"epoch,omitempty"`
	Slice int    `json:"slice,omitempty"`
	Items []Item `json:"items,omitempty"`
	// Width is how many items run at once, if that is more than Step Functions allows. A control plane never sets it.
	Width int `json:"width,omitempty"`
	// Seconds is how long to wait.
	Seconds int `json:"seconds,omitempty"`
	// Stacks lists the stack runs that end the wait early when they finish.
	Stacks []string `json:"stacks,omitempty"`
	// Park is true if the run waits with a task token, which is sent when the cause of the wait ends.
	Park bool `json:"park,omitempty"`
	// Polling is set if the run waits only for resources to stabilize. The provisioner then polls them after the wait. A state machine
	// that does not know this field requests the next decision instead.
	Polling *Polling `json:"polling,omitempty"`
	// Successor is the name of the execution to continue in.
	Successor string `json:"successor,omitempty"`
}

// Polling is a series of polls between two decisions. The provisioner receives it and returns it, so that nothing has to be stored.
type Polling struct {
	// Decision is the number of the decision that follows the series.
	Decision int `json:"decision"`
	// Ops are the operations to poll.
	Ops []string `json:"ops"`
	// Since is when an operation of the run last ended. Until is when the planner is due even if none has ended, to renew the lock.
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
	// Polls counts the invocations so far, and Over is true if the last of them has ended the series.
	Polls int  `json:"polls,omitempty"`
	Over  bool `json:"over,omitempty"`
}

// Item is one operation of a wave as the state machine sees it. The Step Functions console shows it as a Map item.
type Item struct {
	Kind      operation.Kind   `json:"kind"`
	Op        string           `json:"op"`
	LogicalID string           `json:"logicalId"`
	Type      string           `json:"type"`
	Action    operation.Action `json:"action"`
	// Execution and ChildRun are set only for a stack operation.
	Execution string `json:"execution,omitempty"`
	ChildRun  string `json:"childRun,omitempty"`
	// Inline is true if the stack's run uses the execution of its deployment. The planner then opens it, and the item starts nothing.
	Inline bool `json:"inline,omitempty"`
	// Construct is the end of the resource's construct path.
	Construct string `json:"construct,omitempty"`
}

// Of returns the item with its construct path. The path is shortened, so that a full wave fits into a payload even if every character has
// to be escaped.
func (it Item) Of(o construct.Origin) Item {
	it.Construct = construct.Tail(o.ConstructPath, 64)
	return it
}
