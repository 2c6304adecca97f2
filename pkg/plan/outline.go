package plan

import (
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Outline describes how the changes of a stack would be applied, and identifies the inputs that they were computed from.
type Outline struct {
	// Basis identifies the inputs of the plan.
	Basis Basis `json:"basis"`
	// Operations are the steps of the plan, with their dependencies.
	Operations []Operation `json:"operations,omitempty"`
	// Routes has the API that each operation uses, by operation ID: "sdk" or "cc-api".
	Routes map[string]string `json:"routes,omitempty"`
	// After lists the stacks that are deployed before this one.
	After []string `json:"after,omitempty"`
	// Obstacles lists name conflicts and quotas that would be exceeded, if those checks were run.
	Obstacles diag.Diagnostics `json:"obstacles,omitempty"`
	// Needs lists the IAM permissions required over the stack's whole lifecycle. It is set only in a rehearsal (a dry run that checks names,
	// quotas and permissions).
	Needs []Need `json:"needs,omitempty"`
}

// Need is a group of IAM actions that the deploying role needs on one resource.
type Need struct {
	// LogicalID and Type identify the resource that needs the actions. Both are empty if the stack as a whole needs the actions.
	LogicalID string   `json:"logicalId,omitempty"`
	Type      string   `json:"type,omitempty"`
	Actions   []string `json:"actions"`
	// Resources lists the ARN patterns that the actions apply to. A pattern may contain wildcards, or be just "*".
	Resources []string `json:"resources"`
	// Listed is true if the actions were copied from the handler permissions in the resource type's schema. Some may be unnecessary, because
	// the schema does not say when a handler uses each action.
	Listed bool `json:"listed,omitempty"`
}

// Basis has digests of all inputs that determine the plan of a stack.
type Basis struct {
	// Record is the digest of the stack's state. It is empty if the stack is not deployed.
	Record string `json:"record"`
	// Template is the digest of the template after macro expansion, and of the stack's tags and settings.
	Template string `json:"template"`
	// Parameters is the digest of the parameter values. NoEcho parameters contribute a keyed digest.
	Parameters string `json:"parameters"`
	// Outside is the digest of the values read from other stacks, from SSM parameters and from the region.
	Outside string `json:"outside"`
}
