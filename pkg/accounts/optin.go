package accounts

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// roleAssumer assumes the roles of stacks in the process's own region. STS in an opt-in region denies a role whose account has not enabled
// that region (aws/aws-cdk#26562). The request is then repeated in the stack's region, if every account has that one.
type roleAssumer struct{ client *sts.Client }

// AssumeRole implements stscreds.AssumeRoleAPIClient.
func (r roleAssumer) AssumeRole(ctx context.Context, in *sts.AssumeRoleInput, opts ...func(*sts.Options)) (*sts.AssumeRoleOutput, error) {
	out, err := r.client.AssumeRole(ctx, in, opts...)
	region := acting.Of(ctx).Stack.Region
	denied := awscall.Denied(err) || awscall.Code(err) == "RegionDisabledException"
	if !denied || !partition.IsOptIn(r.client.Options().Region) || partition.IsOptIn(region) {
		return out, err
	}
	return r.client.AssumeRole(ctx, in, append(slices.Clip(opts), func(o *sts.Options) { o.Region = region })...)
}
