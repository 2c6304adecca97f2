package plan

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/diag"
)

// Policy is a rule that the plan of every stack has to meet.
type Policy struct {
	// Name is what a refusal calls it.
	Name string `json:"name"`
	// CEL is an expression over command, stack, changes, outputs and broadened. It allows with true, or with an empty list of the
	// changes that offend.
	CEL string `json:"cel"`
}

// Judge returns what policies have against a plan. properties are those that the resources are to have, by logical ID and
// without secrets.
type Judge func(ctx context.Context, policies []Policy, view StackView, properties map[string]map[string]any) diag.Diagnostics
