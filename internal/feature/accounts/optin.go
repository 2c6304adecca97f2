package accounts

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/internal/model/partition"
	"github.com/slipway-cdk/slipway/pkg/run"
)

// isOptIn reports whether an account has to enable a region before it can use it. That is true of every commercial region that was opened
// after March 20, 2019 (https://docs.aws.amazon.com/accounts/latest/reference/manage-acct-regions.html).
func isOptIn(region string) bool {
	return partition.Of(region).Name == "aws" && !slices.Contains([]string{
		"ap-northeast-1", "ap-northeast-2", "ap-northeast-3", "ap-south-1", "ap-southeast-1", "ap-southeast-2", "ca-central-1", "eu-central-1",
		"eu-north-1", "eu-west-1", "eu-west-2", "eu-west-3", "sa-east-1", "us-east-1", "us-east-2", "us-west-1", "us-west-2",
	}, region)
}

// roleAssumer assumes the roles of stacks in the process's own region. STS in an opt-in region denies a role whose account has not enabled
// that region (aws/aws-cdk#26562). The request is then repeated in the stack's region, if every account has that one.
type roleAssumer struct{ client *sts.Client }

// AssumeRole implements stscreds.AssumeRoleAPIClient.
func (r roleAssumer) AssumeRole(ctx context.Context, in *sts.AssumeRoleInput, opts ...func(*sts.Options)) (*sts.AssumeRoleOutput, error) {
	out, err := r.client.AssumeRole(ctx, in, opts...)
	region := run.ActingOf(ctx).Stack.Region
	denied := awscall.Denied(err) || awscall.Code(err) == "RegionDisabledException"
	if !denied || !isOptIn(r.client.Options().Region) || isOptIn(region) {
		return out, err
	}
	return r.client.AssumeRole(ctx, in, append(slices.Clip(opts), func(o *sts.Options) { o.Region = region })...)
}
