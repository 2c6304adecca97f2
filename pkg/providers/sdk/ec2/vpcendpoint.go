package ec2

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// vpcEndpoint returns the provider for VPC endpoints. It waits until the endpoint is available. Provisioning can fail, and code that runs
// in the VPC during the deploy needs the endpoint.
func vpcEndpoint() sdk.Kind[*ec2.Client] {
	fixed := strings.Fields("ResourceConfigurationArn ServiceName ServiceNetworkArn ServiceRegion VpcEndpointType VpcId")
	mutable := slices.Concat(endpointSettings, endpointLists)
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::VPCEndpoint", Identity: sdk.ByToken, NeedsMark: true, CreateOnly: fixed,
		Create: func(ctx context.Context, c *call) (string, error) {
			in := ec2.CreateVpcEndpointInput{ClientToken: c.AttemptToken(), TagSpecifications: tagged(c, types.ResourceTypeVpcEndpoint)}
			if c.Text("VpcEndpointType") == string(types.VpcEndpointTypeInterface) {
				// PrivateDnsEnabled defaults to false in CloudFormation, but to true in the EC2 API.
				in.PrivateDnsEnabled = new(false)
			}
			out, err := sdk.Submit(ctx, c.Client.CreateVpcEndpoint, &in, toAPIEnums(c.Given(slices.Concat(fixed, mutable)...)), nil)
			if err != nil {
				return "", err
			}
			return *out.VpcEndpoint.VpcEndpointId, nil
		},
		Find: endpoints().find,
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			e, err := getEndpoint(ctx, c)
			if err != nil {
				return sdk.NotYet, err
			}
			switch strings.ToLower(string(e.State)) {
			case "available", "pendingacceptance":
				return sdk.Settled, nil
			case "pending":
				return sdk.Usable, nil
			}
			return sdk.NotYet, sdk.Broken("the endpoint is "+string(e.State), e.FailureReason, cmp.Or(e.LastError, &types.LastError{}).Message)
		},
		Facets: []sdk.Facet[*ec2.Client]{
			{Properties: mutable, Created: true, Put: putEndpoint, Defaults: map[string]any{
				"PrivateDnsEnabled": false, "IpAddressType": "ipv4", "DnsOptions": map[string]any{"DnsRecordIpType": "ipv4"},
			}},
			tags(),
		},
		Read: readEndpoint,
		Delete: func(ctx context.Context, c *call) error {
			out, err := c.Client.DeleteVpcEndpoints(ctx, &ec2.DeleteVpcEndpointsInput{VpcEndpointIds: []string{c.PhysicalID}})
			return cmp.Or(err, unsuccessful(out, "Unsuccessful"))
		},
		Gone: sdk.UntilNotFound(getEndpoint),
	}
}

var (
	endpointSettings = []string{"DnsOptions", "IpAddressType", "PolicyDocument", "PrivateDnsEnabled"}
	endpointLists    = []string{"RouteTableIds", "SecurityGroupIds", "SubnetIds"}
)

// inboundOnly is the path of a property that is a boolean in the API but an enum in templates.
const inboundOnly = "DnsOptions/PrivateDnsOnlyForInboundResolverEndpoint"

// toAPIEnums converts a template's enum values to the API's form, and drops the values that mean "not specified".
func toAPIEnums(values map[string]any) map[string]any {
	words := map[string]any{"not-specified": nil, "NotSpecified": nil, "OnlyInboundResolver": true, "AllResolvers": false}
	for _, at := range []string{"IpAddressType", "DnsOptions/DnsRecordIpType", inboundOnly} {
		values = sdk.Rewrite(values, at, func(v any) any {
			if meant, ok := words[sdk.Text(v)]; ok {
				return meant
			}
			return v
		})
	}
	return values
}

func endpoints() listing[types.VpcEndpoint] {
	return listed("VPC endpoint", (*ec2.Client).DescribeVpcEndpoints,
		func(in *ec2.DescribeVpcEndpointsInput, ids []string, filters []types.Filter) {
			in.VpcEndpointIds = ids
			in.Filters = filters
		},
		func(out *ec2.DescribeVpcEndpointsOutput) []types.VpcEndpoint {
			return slices.DeleteFunc(out.VpcEndpoints, func(e types.VpcEndpoint) bool { return strings.EqualFold(string(e.State), "deleted") })
		},
		func(e types.VpcEndpoint) (string, []types.Tag) { return *e.VpcEndpointId, e.Tags })
}

func getEndpoint(ctx context.Context, c *call) (*types.VpcEndpoint, error) {
	return endpoints().get(ctx, c, c.PhysicalID)
}

var endpointView = sdk.View{
	Properties: map[string]string{"SecurityGroupIds": "Groups/*/GroupId"},
	Attributes: map[string]string{"Id": "VpcEndpointId", "CreationTimestamp": "CreationTimestamp", "DnsEntries": "DnsEntries", "NetworkInterfaceIds": "NetworkInterfaceIds"},
}

func readEndpoint(ctx context.Context, c *call) (sdk.Live, error) {
	e, err := getEndpoint(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	var entries []string
	for _, entry := range e.DnsEntries {
		entries = append(entries, aws.ToString(entry.HostedZoneId)+":"+aws.ToString(entry.DnsName))
	}
	worded := sdk.Rewrite(sdk.Tree(e), inboundOnly, func(v any) any { return map[any]string{true: "OnlyInboundResolver", false: "AllResolvers"}[v] })
	return endpointView.Of(c.Type, worded, map[string]any{"DnsEntries": entries, "Tags": model(e.Tags)}), nil
}

func putEndpoint(ctx context.Context, c *call) error {
	e, err := getEndpoint(ctx, c)
	if err != nil {
		return err
	}
	if strings.EqualFold(string(e.State), "pending") {
		return sdk.ErrWait
	}
	if c.Emptied("SecurityGroupIds") {
		groups, err := defaultGroups(ctx, c, aws.ToString(e.VpcId))
		if err != nil {
			return err
		}
		c.Properties["SecurityGroupIds"] = sdk.Models(groups)
	}
	live := endpointView.Of(c.Type, e).Properties
	values := toAPIEnums(c.Changes(endpointSettings...))
	for _, name := range endpointLists {
		add, drop := c.Members(name, sdk.Texts(live[name]))
		if name == "SecurityGroupIds" && sdk.Dig(c.Properties[name], "0") != nil && sdk.Dig(c.Previous[name], "0") == nil {
			// The template lists security groups for the first time. Remove all other groups, such as the VPC's default group that EC2
			// attached.
			drop = sdk.Without(sdk.Texts(live[name]), sdk.Texts(c.Properties[name]))
		}
		values["Add"+name] = sdk.Models(add)
		values["Remove"+name] = sdk.Models(drop)
	}
	if c.Removed("PolicyDocument") {
		values["ResetPolicy"] = true
	}
	if len(sdk.Filled(values, nil)) == 0 {
		return nil
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyVpcEndpoint, &ec2.ModifyVpcEndpointInput{VpcEndpointId: &c.PhysicalID}, values, nil))
}
