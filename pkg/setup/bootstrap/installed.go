package bootstrap

import (
	"context"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// The parameters of the control plane's stack that bootstrap reads or sets.
const (
	BoundaryParameter    = "PermissionsBoundaryArn"
	ConcurrencyParameter = "AccountConcurrency"
)

// Installed describes a control plane as recorded in its stack's state. A field is empty if its value is unknown.
type Installed struct {
	Release string
	// Boundary is the ARN of the permissions boundary of the control plane's roles.
	Boundary string
}

// ReadInstalled reads the state of a control plane's stack. Missing state is not an error.
func ReadInstalled(ctx context.Context, states *state.Store, plane, region string) (Installed, error) {
	stack, err := descriptor.ReadInstalled(ctx, states, StackName(plane), region)
	in := Installed{Boundary: stack.Parameters[BoundaryParameter]}
	for _, r := range stack.Resources {
		if value, ok := r.Properties["Value"].(string); ok && r.Properties["Name"] == descriptor.Parameter(plane) {
			in.Release = ReleaseIn([]byte(value))
		}
	}
	return in, err
}

// releaseField matches the "release" field in a control plane's descriptor, the JSON document that describes the installation. The quotes
// may be escaped, because a template embeds the descriptor in a JSON string.
var releaseField = lazy.Regexp(`\\?"release\\?":\s*\\?"([^"\\]+)`)

// ReleaseIn returns the Slipway release of a control plane, or "" if the text names none. The text is either the JSON document that
// describes the installation (its descriptor), or the CloudFormation template that embeds that document.
func ReleaseIn(text []byte) string {
	if m := releaseField().FindSubmatch(text); m != nil {
		return string(m[1])
	}
	return ""
}

// AccountConcurrency returns the account's unreserved Lambda concurrency in the region of cfg. The control plane's functions have no
// reserved concurrency, so this value is their upper limit.
func AccountConcurrency(ctx context.Context, cfg aws.Config) (int, error) {
	out, err := lambda.NewFromConfig(cfg).GetAccountSettings(ctx, &lambda.GetAccountSettingsInput{})
	if err != nil {
		return 0, fmt.Errorf("lambda:GetAccountSettings: %w", err)
	}
	if out.AccountLimit == nil || aws.ToInt32(out.AccountLimit.UnreservedConcurrentExecutions) < 1 {
		return 0, fmt.Errorf("lambda:GetAccountSettings reports no unreserved concurrency in %s", cfg.Region)
	}
	return int(*out.AccountLimit.UnreservedConcurrentExecutions), nil
}
