package plan

import (
	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Outline is how the changes of a stack would be made, and what they were found from.
type Outline struct {
	// Basis is what the plan was made from.
	Basis Basis `json:"basis"`
	// Operations are the steps, with what each waits for.
	Operations []Operation `json:"operations,omitempty"`
	// Routes name the API of each operation, by its id: "sdk" or "cc-api".
	Routes map[string]string `json:"routes,omitempty"`
	// After are the stacks that are deployed before this one.
	After []string `json:"after,omitempty"`
	// Obstacles are names that are taken and quotas that would be passed, where they were looked for.
	Obstacles diag.Diagnostics `json:"obstacles,omitempty"`
}

// Basis has digests of all that decides the plan of a stack.
type Basis struct {
	// Record is that of the deployed state, empty for nothing.
	Record string `json:"record"`
	// Template is that of the template after its macros, and of the stack's tags and settings.
	Template string `json:"template"`
	// Parameters is that of their values; those of NoEcho parameters count by a keyed digest.
	Parameters string `json:"parameters"`
	// Outside is that of what is read of other stacks, of SSM parameters and of the region.
	Outside string `json:"outside"`
}
