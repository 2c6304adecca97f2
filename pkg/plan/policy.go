package plan

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// Policy is a rule that the plan of every stack has to meet.
type Policy struct {
	// Name identifies the policy in error messages.
	Name string `json:"name"`
	// CEL is a Common Expression Language expression. It can use the variables "command", "stack", "changes", "outputs" and "broadened" (the
	// IAM and security group changes that may allow more than before). It returns either a boolean or a list of the changes that violate the
	// policy. The plan is allowed if the result is true or an empty list.
	CEL string `json:"cel"`
}

// Judge evaluates policies against a plan and returns the violations. properties has the desired properties of the resources, by
// logical ID and without secrets.
type Judge func(ctx context.Context, policies []Policy, view StackView, properties map[string]map[string]any) diag.Diagnostics
