// Package acting identifies the stack, run and role on whose behalf a call to AWS is made. The value is passed in the context, because the
// providers between the engine and the AWS clients don't use it.
package acting

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Role is the IAM role under which the engine calls AWS for a stack. In a control plane the admission policy chooses it, not the caller.
type Role struct {
	ARN string `json:"arn"`
	// ExternalID is the external ID that the role's trust policy requires, if any. It prevents others from making this control plane use a
	// role that trusts it (https://docs.aws.amazon.com/IAM/latest/UserGuide/confused-deputy.html).
	ExternalID string `json:"externalId,omitempty"`
	// SourceIdentity names the caller in the role's sessions, and so in the CloudTrail of its account. It may be empty.
	SourceIdentity string `json:"sourceIdentity,omitempty"`
}

// Acting identifies the stack, run and role of a call to AWS.
type Acting struct {
	Role  Role // the zero value means the credentials of the process
	RunID string
	Stack addrs.StackRef
	// AccountPrefix is copied from the stack's addrs.StateAddress. Nested stacks inherit it.
	AccountPrefix bool
}

type actingKey struct{}

// With returns a context whose calls to AWS are made on behalf of a stack. It replaces any Acting that ctx already has.
func With(ctx context.Context, a Acting) context.Context {
	return context.WithValue(ctx, actingKey{}, a)
}

// Of returns the Acting of a context, or the zero value if it has none.
func Of(ctx context.Context) Acting {
	a, _ := ctx.Value(actingKey{}).(Acting)
	return a
}

// Roles checks that the role of the context's Acting can be assumed in an account, before a run changes anything.
type Roles interface {
	// Check returns a diagnostic for the user if the role can't be assumed. An error is a failure of the service, and the same call may
	// succeed later.
	Check(ctx context.Context, account string) (*diag.Diagnostic, error)
}
