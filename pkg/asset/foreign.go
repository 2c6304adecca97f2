package asset

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// Foreign describes how to publish an asset to an account other than the stack's own.
type Foreign struct {
	Account string
	// Role is the ARN of the publishing role in the destination account. The role is created by `cdk bootstrap`, and the app specifies its
	// ARN.
	Role string
}

type foreignKey struct{}

// ForeignOf returns the cross-account destination that [To] has stored in ctx. It returns the zero value if the destination is in the
// stack's own account.
func ForeignOf(ctx context.Context) Foreign {
	f, _ := ctx.Value(foreignKey{}).(Foreign)
	return f
}

// To returns the context and environment for requests to an asset's destination, which may be in another account. The destination's account
// is the one in the ARN of its publishing role.
//
// If that is not the stack's account, the returned Env has the destination's account, and the context carries the role to assume (see
// [ForeignOf]). Otherwise no role is needed, and ctx is returned unchanged.
func To(ctx context.Context, d assembly.Destination, env Env) (context.Context, Env, error) {
	if d.AssumeRoleARN == "" {
		return ctx, env, nil
	}
	env.Partition = cmp.Or(env.Partition, PartitionOf(env.Region))
	role, err := substitute(d.AssumeRoleARN, env)
	if err != nil {
		return ctx, env, err
	}
	parsed, _ := arn.Parse(role)
	if parsed.AccountID == "" || parsed.AccountID == env.Account {
		return ctx, env, nil
	}
	env.Account = parsed.AccountID
	return context.WithValue(ctx, foreignKey{}, Foreign{Account: parsed.AccountID, Role: role}), env, nil
}
