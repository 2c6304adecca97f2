package runlog

import "github.com/slipway-cdk/slipway/pkg/construct"

// PlannedMore carries the rest of an Outline that is too long for one event.
const PlannedMore EventType = "PLANNED_MORE"

// Outline is the part of a plan that every follower of the run may see: names and order, but no values.
type Outline struct {
	// PlanRun is the ID of the run that produced the plan that was shown before the current run began.
	PlanRun    string      `json:"planRun,omitempty"`
	Operations []PlannedOp `json:"operations"`
}

// PlannedOp is one operation of an Outline.
type PlannedOp struct {
	// ID is the Subject of the operation's events.
	ID        string `json:"id"`
	LogicalID string `json:"logicalId"`
	Type      string `json:"type,omitempty"`
	Action    string `json:"action"`
	// Phase is forward, cleanup or rollback.
	Phase string `json:"phase"`
	construct.Origin
	// After lists the operations that this operation waits for.
	After []string `json:"after,omitempty"`
	// Properties are the names of the resource's properties that change.
	Properties []string `json:"properties,omitempty"`
}
