// Package step is what the planner function answers to the state machine.
package step

import "github.com/slipway-cdk/slipway/pkg/construct"

// Kind tells the state machine what to do next.
type Kind string

// The kinds of step.
const (
	Open     Kind = "OPEN" // it is admitted: open it
	Next     Kind = "NEXT" // ask for the next decision
	Wave     Kind = "WAVE"
	Wait     Kind = "WAIT"
	Continue Kind = "CONTINUE" // go on in a successor execution: the history grows long
	Done     Kind = "DONE"
	Refused  Kind = "REFUSED" // the run is closed, nothing was touched
	Ended    Kind = "ENDED"   // the run is closed, all that it was for is done
)

// Step is the planner's answer to open and next.
type Step struct {
	RunID string `json:"runId"`
	Kind  Kind   `json:"kind"`
	// Decision is the number of the decision to ask for next.
	Decision int `json:"decision"`
	// Wave, Epoch, Slice and Items belong to a wave; Slice is how many seconds a provisioner may stay.
	Wave  int    `json:"wave,omitempty"`
	Epoch int    `json:"epoch,omitempty"`
	Slice int    `json:"slice,omitempty"`
	Items []Item `json:"items,omitempty"`
	// Seconds is how long to wait.
	Seconds int `json:"seconds,omitempty"`
	// Stacks are runs whose end cuts the wait short.
	Stacks []string `json:"stacks,omitempty"`
	// Park is true if the run waits for an approval or in the queue. Either can end the wait early.
	Park bool `json:"park,omitempty"`
	// Successor is the name of the execution to continue in.
	Successor string `json:"successor,omitempty"`
}

// Item is one operation of a wave as the state machine sees it: what the console shows of a Map item.
type Item struct {
	Kind      string `json:"kind"`
	Op        string `json:"op"`
	LogicalID string `json:"logicalId"`
	Type      string `json:"type"`
	Action    string `json:"action"`
	// Execution and ChildRun belong to a stack operation.
	Execution string `json:"execution,omitempty"`
	ChildRun  string `json:"childRun,omitempty"`
	// Construct is the end of the path of a resource's construct.
	Construct string `json:"construct,omitempty"`
}

// Of names the construct that an item is about. A wave of the longest names must still fit into a payload, however they are escaped.
func (it Item) Of(o construct.Origin) Item {
	it.Construct = construct.Tail(o.ConstructPath, 64)
	return it
}
