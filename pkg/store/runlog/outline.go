package runlog

import (
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
)

// PlannedMore carries the rest of an Outline that is too long for one event.
const PlannedMore EventType = "PLANNED_MORE"

// Outline is the part of a plan that anyone who watches the run may see. It has the operations' names and order, but no property values.
type Outline struct {
	// PlanRun is the ID of the earlier plan run whose result the user saw before starting this run.
	PlanRun    string      `json:"planRun,omitempty"`
	Operations []PlannedOp `json:"operations"`
	// Outputs are the names of the stack's outputs and exports that change.
	Outputs []string `json:"outputs,omitempty"`
}

// PlannedOp is one operation of an Outline.
type PlannedOp struct {
	// ID is the Subject of the operation's events.
	ID        string           `json:"id"`
	LogicalID string           `json:"logicalId"`
	Type      string           `json:"type,omitempty"`
	Action    operation.Action `json:"action"`
	// Phase is forward, cleanup or rollback.
	Phase operation.Phase `json:"phase"`
	construct.Origin
	// After lists the operations that this operation waits for.
	After []string `json:"after,omitempty"`
	// Properties are the names of the resource's properties that change.
	Properties []string `json:"properties,omitempty"`
}

// Role returns what the operation is for.
func (op PlannedOp) Role() operation.Role { return operation.RoleOf(op.ID) }
