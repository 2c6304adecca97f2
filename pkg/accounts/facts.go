package accounts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	ssmtypes "github.com/aws/aws-sdk-go-v2/service/ssm/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/macro"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// facts implements run.Facts. It looks up values in AWS during planning, such as availability zones and SSM parameters.
type facts struct{ aws *Accounts }

var _ run.Facts = facts{}

// Zones implements run.Facts. Local and Wavelength zones are left out, as Fn::GetAZs leaves them out.
func (f facts) Zones(ctx context.Context, account, region string) ([]string, error) {
	out, err := f.aws.ec2(account, region).DescribeAvailabilityZones(ctx, &ec2.DescribeAvailabilityZonesInput{
		Filters: []ec2types.Filter{
			{Name: aws.String("state"), Values: []string{"available"}},
			{Name: aws.String("zone-type"), Values: []string{"availability-zone"}},
		},
	})
	if err != nil {
		return nil, fmt.Errorf("listing the availability zones of %s: %w", region, err)
	}
	zones := make([]string, 0, len(out.AvailabilityZones))
	for _, z := range out.AvailabilityZones {
		zones = append(zones, aws.ToString(z.ZoneName))
	}
	slices.Sort(zones)
	return zones, nil
}

// DefaultZones returns the zones of a region that have a default subnet. A zone has at most one, so the response has one page.
func (f facts) DefaultZones(ctx context.Context, account, region string) ([]string, error) {
	out, err := f.aws.ec2(account, region).DescribeSubnets(ctx, &ec2.DescribeSubnetsInput{
		Filters: []ec2types.Filter{{Name: aws.String("default-for-az"), Values: []string{"true"}}},
	})
	if err != nil {
		return nil, fmt.Errorf("listing the default subnets of %s: %w", region, err)
	}
	var zones []string
	for _, subnet := range out.Subnets {
		if aws.ToBool(subnet.DefaultForAz) { // Some emulators ignore the filter.
			zones = append(zones, aws.ToString(subnet.AvailabilityZone))
		}
	}
	return zones, nil
}

// SSMParameter implements run.Facts. It rejects a SecureString, because the value would appear in the plan. CloudFormation also rejects
// it for a template parameter
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cloudformation-supplied-parameter-types.html).
func (f facts) SSMParameter(ctx context.Context, account, region, name string) (string, error) {
	out, err := f.aws.ssm(account, region).GetParameter(ctx, &ssm.GetParameterInput{Name: &name})
	if err != nil {
		return "", fmt.Errorf("reading SSM parameter %s in %s: %w", name, region, err)
	}
	if out.Parameter == nil {
		return "", fmt.Errorf("reading SSM parameter %s in %s: the response has no parameter", name, region)
	}
	if out.Parameter.Type == ssmtypes.ParameterTypeSecureString {
		return "", errors.New("SSM parameter " + name + " is a SecureString: use a dynamic reference, {{resolve:ssm-secure:…}}, instead")
	}
	return aws.ToString(out.Parameter.Value), nil
}

// TypeSchema returns the schema of a resource type that is registered or activated in the account's CloudFormation registry, or nil if
// there is none. The CloudFormation client is created on demand, because few stacks need the registry.
func (f facts) TypeSchema(ctx context.Context, account, region, typeName string) ([]byte, error) {
	client := cloudformation.NewFromConfig(f.aws.Config(account, region))
	// The stacks of a deployment are planned at once, and may all ask for the same type. That can outlast the SDK's own retries.
	retries := backoff.Policy{First: time.Second, Max: 16 * time.Second, Attempts: 7, Jitter: backoff.EqualJitter, Interrupted: backoff.LastError}
	var out *cloudformation.DescribeTypeOutput
	err := retries.Retry(ctx, cmp.Or[clock.Clock](f.aws.Clock, clock.Real{}), awscall.Throttled, func() (err error) {
		out, err = client.DescribeType(ctx, &cloudformation.DescribeTypeInput{Type: "RESOURCE", TypeName: &typeName})
		return err
	})
	switch {
	case awscall.Code(err) == "TypeNotFoundException":
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("describing the type in %s: %w", region, err)
	case out.DeprecatedStatus == "DEPRECATED" || out.Schema == nil:
		// The resource type has been deregistered from the CloudFormation registry.
		return nil, nil
	}
	return []byte(*out.Schema), nil
}

// typeLookupTimeout limits LacksType. A deploy needs no connection to CloudFormation, so a firewall may drop the request.
const typeLookupTimeout = 5 * time.Second

// LacksType reports whether a region responds that it has no such resource type. It does not retry, because a deploy can do without the
// result.
func (f facts) LacksType(ctx context.Context, account, region, typeName string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, typeLookupTimeout)
	defer cancel()

	client := cloudformation.NewFromConfig(f.aws.Config(account, region), func(o *cloudformation.Options) { o.Retryer = aws.NopRetryer{} })
	_, err := client.DescribeType(ctx, &cloudformation.DescribeTypeInput{Type: "RESOURCE", TypeName: &typeName})
	switch {
	case awscall.Code(err) == "TypeNotFoundException":
		return true, nil
	case err != nil:
		return false, fmt.Errorf("describing the type %s in %s: %w", typeName, region, err)
	}
	return false, nil
}

// Connect configures the engine to use these accounts for AWS lookups, roles, secrets, templates and macros. The arguments templates, clk
// and denied are used only to expand macros, which CloudFormation does in the account and region of the stack, and with its role. denied is
// the advice to show if a stack has no role and AWS denies a request. If it is "", the advice is to allow the denied actions.
func (a *Accounts) Connect(e *run.Engine, templates macro.Templates, clk clock.Clock, denied string) {
	f := facts{aws: a}
	m := macros{aws: a, templates: templates, clock: clk, denied: denied}
	e.Facts, e.Roles, e.Secrets, e.Templates, e.Macros, e.CloudFormation = f, a, a.Secrets(), a.Templates(), m, m
	e.Lookups = run.Lookups{Attributes: f, TypeSchemas: f, RegionalTypes: f, Inventory: f, ExternalStacks: f, Roles: f, Permissions: f, DefaultSubnets: f}
}
