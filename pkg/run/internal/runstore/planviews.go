package runstore

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// PlanBinding records the inputs of a plan that was shown. A run that is bound to the plan is refused if its inputs differ.
type PlanBinding struct {
	StateETag   string `json:"stateEtag"`
	TemplateKey string `json:"templateKey"`
	// Parameters is a digest of the parameters' values.
	Parameters string `json:"parameters,omitempty"`
	// Journal is the ETag of the rollback journal that a rollback replays.
	Journal string `json:"journal,omitempty"`
	// Macros is a digest of the input of the template's macros, and Expanded is the object key of their output.
	Macros   string `json:"macros,omitempty"`
	Expanded string `json:"expanded,omitempty"`
}

// PlanViews is the view.json of a plan run. It has the plans that are shown to people, and the inputs of each.
type PlanViews struct {
	Views    []plan.StackView       `json:"views"`
	Bindings map[string]PlanBinding `json:"bindings"` // by StackID
	// Deletions lists everything that each stack may delete, including nested stacks, by StackID. Release 0.2.0 did not store it.
	Deletions map[string][]PlannedDeletion `json:"deletions,omitempty"`
	// Outside has the digests of the values that each stack has read from outside, by StackID. Only a plan for an approval has them.
	Outside map[string]map[string]string `json:"outside,omitempty"`
	// LeftOut are the stacks of the request that stay with CloudFormation.
	LeftOut []runlog.StackRef `json:"leftOut,omitempty"`
}

// PlannedDeletion is an existing resource that a plan deletes or may delete.
type PlannedDeletion struct {
	LogicalID  string `json:"logicalId"`
	PhysicalID string `json:"physicalId,omitempty"`
}
