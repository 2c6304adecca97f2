// Package shown is what a plan run leaves: the plans that people look at, and what each was made from.
package runstore

import "github.com/slipway-cdk/slipway/pkg/plan"

// PlanBinding is what a shown plan was made from: a run bound to the plan refuses another base.
type PlanBinding struct {
	StateETag   string `json:"stateEtag"`
	TemplateKey string `json:"templateKey"`
	// Parameters is a digest of the parameters' values.
	Parameters string `json:"parameters,omitempty"`
	// Journal is the ETag of the rollback journal that a rollback replays.
	Journal string `json:"journal,omitempty"`
	// Macros is a digest of what the template's macros were given, Expanded the object that holds what they have made.
	Macros   string `json:"macros,omitempty"`
	Expanded string `json:"expanded,omitempty"`
}

// PlanViews is view.json of a plan run.
type PlanViews struct {
	Views    []plan.StackView       `json:"views"`
	Bindings map[string]PlanBinding `json:"bindings"` // by names.Stack
	// Deletions are all that each stack may delete, nested stacks too, by names.Stack. Release 0.2.0 did not store them.
	Deletions map[string][]PlannedDeletion `json:"deletions,omitempty"`
}

// PlannedDeletion is an existing resource that a plan deletes or may delete.
type PlannedDeletion struct {
	LogicalID  string `json:"logicalId"`
	PhysicalID string `json:"physicalId,omitempty"`
}
