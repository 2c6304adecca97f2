package accounts

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// CloudFormationExports returns the exports of the stacks that CloudFormation manages. Slipway uses them to resolve an Fn::ImportValue if
// none of its own stacks exports the name.
func (f facts) CloudFormationExports(ctx context.Context, account, region string) (map[string]any, error) {
	pages := cloudformation.NewListExportsPaginator(cloudformation.NewFromConfig(f.aws.Config(account, region)), &cloudformation.ListExportsInput{})
	list, err := awscall.All(ctx, pages, func(out *cloudformation.ListExportsOutput) []types.Export { return out.Exports })
	if err != nil {
		return nil, fmt.Errorf("listing CloudFormation's exports in %s: %w", region, err)
	}
	values := map[string]any{}
	for _, e := range list {
		values[aws.ToString(e.Name)] = aws.ToString(e.Value)
	}
	return values, nil
}

// CloudFormationOutputs returns the outputs of a CloudFormation stack, or nil if the stack does not exist. Slipway uses them when a
// template refers to the outputs of a stack that Slipway has no state for.
func (f facts) CloudFormationOutputs(ctx context.Context, account, role, region, stack string) (map[string]any, error) {
	cfg, err := f.configForRole(ctx, account, role, region)
	if err != nil {
		return nil, err
	}
	out, err := cloudformation.NewFromConfig(cfg).DescribeStacks(ctx, &cloudformation.DescribeStacksInput{StackName: &stack})
	if awscall.Code(err) == "ValidationError" && strings.Contains(err.Error(), "does not exist") {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("describing the CloudFormation stack: %w", err)
	}
	values := map[string]any{}
	for _, s := range out.Stacks {
		for _, o := range s.Outputs {
			values[aws.ToString(o.OutputKey)] = aws.ToString(o.OutputValue)
		}
	}
	return values, nil
}

// StateBucketOf assumes a role and returns Slipway's state bucket in that role's account, or nil if the account has none.
func (f facts) StateBucketOf(ctx context.Context, account, role, region, prefix string) (objectstore.Store, error) {
	of, err := arn.Parse(role)
	if err != nil {
		return nil, fmt.Errorf("the role %s: %w", role, err)
	}
	cfg, err := f.configForRole(ctx, account, role, region)
	if err != nil {
		return nil, err
	}
	found, err := statebucket.Resolve(ctx, cfg, of.AccountID, region, statebucket.Choice{Prefix: prefix})
	if errors.Is(err, statebucket.ErrNone) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &s3store.Store{Client: s3store.NewClient(cfg, found.Region), Bucket: found.Name, Owner: found.Owner, Clock: clock.Real{}}, nil
}
