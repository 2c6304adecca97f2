package plan

import (
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Outline lists the operations that would apply a stack's changes. It also has digests of the inputs that the changes were computed from.
type Outline struct {
	// Basis has digests of the inputs that the plan was computed from, such as the template and the state.
	Basis Basis `json:"basis"`
	// Operations are the steps of the plan, with their dependencies.
	Operations []Operation `json:"operations,omitempty"`
	// Routes maps each operation's ID to the API that the operation calls: "sdk" for the service's own API, or "cc-api" for Cloud Control.
	Routes map[string]string `json:"routes,omitempty"`
	// Parents gives the same number to the logical IDs of resources that change one parent, such as the methods of an API. Their writes
	// take turns.
	Parents map[string]int `json:"parents,omitempty"`
	// After lists the stacks that are deployed before this one.
	After []string `json:"after,omitempty"`
	// NoRollback is true if a failed deploy is not rolled back, because it changes an unfinished resource.
	NoRollback bool `json:"noRollback,omitempty"`
	// Obstacles lists name conflicts and quotas that would be exceeded, if those checks were run.
	Obstacles diag.Diagnostics `json:"obstacles,omitempty"`
	// Needs lists the IAM permissions required over the stack's whole lifecycle. It is set only in a rehearsal (a dry run that checks names,
	// quotas and permissions).
	Needs []Need `json:"needs,omitempty"`
}

// Need lists the IAM actions that the deploying role must be allowed in order to manage one resource.
type Need struct {
	// LogicalID and Type identify the resource that needs the actions. Both are empty if the stack as a whole needs the actions.
	LogicalID string   `json:"logicalId,omitempty"`
	Type      string   `json:"type,omitempty"`
	Actions   []string `json:"actions"`
	// Resources lists the ARN patterns that the actions apply to. A pattern may contain wildcards, or be just "*".
	Resources []string `json:"resources"`
	// Listed is true if the IAM actions were copied from the resource type's CloudFormation schema, which lists the permissions of each
	// handler. Some of those actions may be unnecessary, because the schema does not say when a handler uses each one.
	Listed bool `json:"listed,omitempty"`
}

// Basis has digests of all inputs that determine the plan of a stack.
type Basis struct {
	// Record is the digest of the stack's state. It is empty if the stack is not deployed.
	Record string `json:"record"`
	// Template is the digest of the template after macro expansion, and of the stack's tags and settings.
	Template string `json:"template"`
	// Parameters is a digest of the parameter values. A NoEcho value is first hashed with a secret key, so that the digest does not reveal
	// it.
	Parameters string `json:"parameters"`
	// Outside is a digest of the values that come from outside the template: from other stacks, from SSM parameters and from the region.
	Outside string `json:"outside"`
}
