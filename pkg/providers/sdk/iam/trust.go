package iam

import (
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cdktrust"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// withTrust wraps an operation whose input has a trust policy in the given field. In an account without `cdk bootstrap`, the CDK's execution
// role does not exist, and IAM rejects it as a principal. The request is then repeated with that role in a condition. Each error names one role.
func withTrust[In, Out any](operation sdk.Operation[*iam.Client, In, Out, iam.Options], field func(*In) *string) sdk.Operation[*iam.Client, In, Out, iam.Options] {
	return func(client *iam.Client, ctx context.Context, in *In, options ...func(*iam.Options)) (*Out, error) {
		policy := sdk.Parsed(aws.ToString(field(in)))
		var absent []string
		for {
			out, err := operation(client, ctx, in, options...)
			if awscall.Code(err) != "MalformedPolicyDocument" || !strings.Contains(err.Error(), "Invalid principal") {
				return out, err
			}
			roles := sdk.Without(cdktrust.Roles(policy), absent)
			i := slices.IndexFunc(roles, func(role string) bool { return strings.Contains(err.Error(), role) })
			if i < 0 {
				return out, err
			}
			absent = append(absent, roles[i])
			if *field(in), err = sdk.Document(cdktrust.ByCondition(policy, absent)); err != nil {
				return nil, err
			}
		}
	}
}
