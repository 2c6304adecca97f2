package accounts

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/objectstore/s3"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/statebucket"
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
	return &s3.Store{Client: s3.NewClient(cfg, found.Region), Bucket: found.Name, Owner: found.Owner, Clock: clock.Real{}}, nil
}

// AssumeRole checks whether the credentials that deploy a stack may assume a role that the stack's template names. If they may not, the
// result "denied" has the reason.
func (f facts) AssumeRole(ctx context.Context, account, role, region string) (denied string, err error) {
	_, err = f.configForRole(ctx, account, role, region)
	if why, ok := errors.AsType[notAssumed](err); ok {
		return string(why), nil
	}
	return "", err
}

// notAssumed is an error that says why the credentials that deploy a stack may not assume a role that the stack's template names.
type notAssumed string

func (e notAssumed) Error() string { return string(e) }

// configForRole assumes a role that a stack's template names, and returns an AWS configuration for that role. It calls STS with the
// credentials that deploy the stack. On a control plane, those credentials must come from the stack's execution role, and not from the
// Lambda function's own role. Otherwise anyone who can upload an assembly could pick any role that trusts the Lambda function.
func (f facts) configForRole(ctx context.Context, account, role, region string) (aws.Config, error) {
	cfg := f.aws.Config(account, region)
	acting := run.ActingOf(ctx)
	if role == "" {
		return cfg, nil
	}
	if !f.aws.Direct && acting.Role.ARN == "" {
		return cfg, notAssumed("only an execution role can assume " + role + ", and the control plane's policy gives the stack none")
	}
	cfg.Credentials = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(cfg), role, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = "slipway-" + acting.RunID
	}))
	_, err := cfg.Credentials.Retrieve(ctx)
	if isDenied(err) {
		err = notAssumed("role " + role + " can't be assumed: access is denied")
	}
	return cfg, err
}
