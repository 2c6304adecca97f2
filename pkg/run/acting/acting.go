// Package acting tells on whose behalf calls to AWS are made. It travels in the context, because the providers between the engine
// and the clients have no part in it.
package acting

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Role is an IAM role that the calls to AWS for a stack are made under. The server's policy chooses it when it
// admits the request; the caller does not.
type Role struct {
	ARN string `json:"arn"`
	// ExternalID is what the role's trust policy asks for, "" for nothing. It keeps others from having this control
	// plane use a role that trusts it (https://docs.aws.amazon.com/IAM/latest/UserGuide/confused-deputy.html).
	ExternalID string `json:"externalId,omitempty"`
	// SourceIdentity names the caller in the role's sessions, and so in the CloudTrail of its account. It may be empty.
	SourceIdentity string `json:"sourceIdentity,omitempty"`
}

// Acting is of which stack, in which run and under which role a call is made.
type Acting struct {
	Role  Role // zero: under the credentials of the process
	RunID string
	Stack runlog.StackRef
	// AccountPrefix is that of the stack's runlog.StateAddress. Nested stacks inherit it.
	AccountPrefix bool
}

type actingKey struct{}

// With returns a context whose calls to AWS are made on behalf of a stack. One for another stack replaces it.
func With(ctx context.Context, a Acting) context.Context {
	return context.WithValue(ctx, actingKey{}, a)
}

// Of returns on whose behalf calls are made: the zero Acting where nobody has said so.
func Of(ctx context.Context) Acting {
	a, _ := ctx.Value(actingKey{}).(Acting)
	return a
}

// Roles tells whether the role of the context's Acting can be assumed in an account, before anything is touched.
type Roles interface {
	// Check returns why it can't be, as it is to be shown; an error is a failure of the service, and the same call may
	// succeed later.
	Check(ctx context.Context, account string) (*diag.Diagnostic, error)
}
