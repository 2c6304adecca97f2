package ec2

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

var clientVPNSettings = strings.Fields(`ClientConnectOptions ClientLoginBannerOptions ClientRouteEnforcementOptions ConnectionLogOptions Description
	DevicePostureOptions DisconnectOnSessionTimeout DnsServers SecurityGroupIds SelfServicePortal ServerCertificateArn SessionTimeoutHours SplitTunnel
	VpcId VpnPort`)

func clientVPNEndpoint() sdk.Kind[*ec2.Client] {
	fixed := strings.Fields("AuthenticationOptions ClientCidrBlock EndpointIpAddressType TrafficIpAddressType TransitGatewayConfiguration TransportProtocol")
	off := map[string]any{"Enabled": false}
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::ClientVpnEndpoint", Identity: sdk.ByMark, CreateOnly: append([]string{"TagSpecifications"}, fixed...),
		Unhandled: map[string]string{"AuthorizationPolicy": "a policy with calls of its own"},
		Create: func(ctx context.Context, c *call) (string, error) {
			values := c.Given(slices.Concat(fixed, clientVPNSettings)...)
			values["TagSpecifications"] = clientVPNTags(c)
			out, err := sdk.Submit(ctx, c.Client.CreateClientVpnEndpoint, &ec2.CreateClientVpnEndpointInput{ClientToken: c.AttemptToken()}, values, nil)
			if err != nil {
				return "", err
			}
			return aws.ToString(out.ClientVpnEndpointId), nil
		},
		Find: findClientVPNEndpoint,
		// An endpoint stays in "pending-associate" until a network is associated with it, so that state counts as stable.
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			endpoint, err := getClientVPNEndpoint(ctx, c)
			if err != nil || clientVPNState(endpoint) == types.ClientVpnEndpointStatusCodePending {
				return sdk.NotYet, err
			}
			if handler := endpoint.ClientConnectOptions; handler != nil && handler.Status != nil && handler.Status.Code == types.ClientVpnEndpointAttributeStatusCodeApplying {
				return sdk.Usable, nil
			}
			return sdk.Settled, nil
		},
		Facets: []sdk.Facet[*ec2.Client]{{
			Properties: clientVPNSettings, Created: true, Put: putClientVPNEndpoint,
			// These properties keep their values when they are removed from the template (provider.KeptWhenRemoved). The defaults are sent only
			// when a rollback removes a property that the endpoint did not have before the failed deploy.
			Defaults: map[string]any{
				"ClientConnectOptions": off, "ClientLoginBannerOptions": off, "DevicePostureOptions": off,
				"ClientRouteEnforcementOptions": map[string]any{"Enforced": false}, "Description": "",
			},
		}},
		Read: readClientVPNEndpoint, Gone: sdk.UntilNotFound(getClientVPNEndpoint),
		Delete: func(ctx context.Context, c *call) error {
			endpoint, err := getClientVPNEndpoint(ctx, c)
			if err != nil || clientVPNState(endpoint) == types.ClientVpnEndpointStatusCodeDeleting {
				return err
			}
			return sdk.Err(c.Client.DeleteClientVpnEndpoint(ctx, &ec2.DeleteClientVpnEndpointInput{ClientVpnEndpointId: &c.PhysicalID}))
		},
	}
}

// clientVPNTags returns the TagSpecifications for creating a Client VPN endpoint. They are those of the template, plus a tag by which the
// provider can find the endpoint after a lost response (Call.Mark).
func clientVPNTags(c *call) []any {
	tags := map[string]string{}
	var others []any
	given, _ := c.Properties["TagSpecifications"].([]any)
	for _, specification := range given {
		if sdk.Text(sdk.Dig(specification, "ResourceType")) == string(types.ResourceTypeClientVpnEndpoint) {
			maps.Copy(tags, sdk.TagsOf(sdk.Dig(specification, "Tags")))
		} else {
			others = append(others, specification)
		}
	}
	maps.Copy(tags, c.Tags())
	return append(others, map[string]any{"ResourceType": string(types.ResourceTypeClientVpnEndpoint), "Tags": sdk.TagModel(tags)})
}

func clientVPNState(endpoint *types.ClientVpnEndpoint) types.ClientVpnEndpointStatusCode {
	if endpoint.Status == nil {
		return ""
	}
	return endpoint.Status.Code
}

// findClientVPNEndpoint looks for the endpoint that this operation created, by its tag. It has to list all endpoints, because
// DescribeClientVpnEndpoints has no filter for tags.
func findClientVPNEndpoint(ctx context.Context, c *call) (sdk.Found, error) {
	for pages := ec2.NewDescribeClientVpnEndpointsPaginator(c.Client, &ec2.DescribeClientVpnEndpointsInput{}); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return sdk.Found{}, err
		}
		for _, endpoint := range page.ClientVpnEndpoints {
			state := clientVPNState(&endpoint)
			going := state == types.ClientVpnEndpointStatusCodeDeleting || state == types.ClientVpnEndpointStatusCodeDeleted
			if !going && sdk.TagMap(endpoint.Tags, pair)[sdk.MarkKey] == c.Mark() {
				return sdk.Found{ID: aws.ToString(endpoint.ClientVpnEndpointId)}, nil
			}
		}
	}
	return sdk.Found{}, nil
}

func getClientVPNEndpoint(ctx context.Context, c *call) (*types.ClientVpnEndpoint, error) {
	out, err := c.Client.DescribeClientVpnEndpoints(ctx, &ec2.DescribeClientVpnEndpointsInput{ClientVpnEndpointIds: []string{c.PhysicalID}})
	if err != nil {
		return nil, err
	}
	deleted := func(e types.ClientVpnEndpoint) bool {
		return clientVPNState(&e) == types.ClientVpnEndpointStatusCodeDeleted
	}
	return sdk.Sole(slices.DeleteFunc(out.ClientVpnEndpoints, deleted), "Client VPN endpoint", c.PhysicalID)
}

func putClientVPNEndpoint(ctx context.Context, c *call) error {
	values := c.Changes(clientVPNSettings...)
	if c.Changed("DnsServers") {
		servers := sdk.Texts(c.Properties["DnsServers"])
		values["DnsServers"] = map[string]any{"Enabled": len(servers) > 0, "CustomDnsServers": sdk.Models(servers)}
	}
	// The API requires the security groups and their VPC together.
	if values["SecurityGroupIds"] != nil || values["VpcId"] != nil {
		maps.Copy(values, c.Given("SecurityGroupIds", "VpcId"))
	}
	if len(values) == 0 {
		return nil
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyClientVpnEndpoint, &ec2.ModifyClientVpnEndpointInput{ClientVpnEndpointId: &c.PhysicalID}, values, nil))
}

func readClientVPNEndpoint(ctx context.Context, c *call) (sdk.Live, error) {
	endpoint, err := getClientVPNEndpoint(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	more := map[string]any{"SelfServicePortal": types.SelfServicePortalDisabled}
	if aws.ToString(endpoint.SelfServicePortalUrl) != "" {
		more["SelfServicePortal"] = types.SelfServicePortalEnabled
	}
	if posture := endpoint.DevicePostureOptions; posture != nil {
		more["DevicePostureOptions"] = sdk.Filled(sdk.Tree(posture), map[string]any{"Enabled": len(posture.TrustProviders) > 0})
	}
	tags := sdk.TagMap(endpoint.Tags, pair)
	maps.DeleteFunc(tags, func(key, _ string) bool { return key == sdk.MarkKey || strings.HasPrefix(key, "aws:") })
	if len(tags) > 0 {
		more["TagSpecifications"] = []any{map[string]any{"ResourceType": types.ResourceTypeClientVpnEndpoint, "Tags": sdk.TagModel(tags)}}
	}
	return sdk.View{
		Attributes: map[string]string{"Id": "ClientVpnEndpointId"},
		Renames:    sdk.Renames{"AuthenticationOptions/*/MutualAuthentication/ClientRootCertificateChainArn": "ClientRootCertificateChain"},
	}.Of(c.Type, endpoint, more), nil
}
