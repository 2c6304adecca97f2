package elbv2

import (
	"cmp"
	"context"
	"slices"
	"strings"

	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// loadBalancer returns the provider for load balancers. By default it waits until provisioning ends. Provisioning takes minutes and can
// fail. Listeners can be added immediately.
func loadBalancer() kind {
	const privateLink = "EnforceSecurityGroupInboundRulesOnPrivateLinkTraffic"
	const id = "LoadBalancerArn"
	putGroups := sdk.PutByID((*elb.Client).SetSecurityGroups, id, nil, "SecurityGroups", privateLink)
	subnets := []string{"EnablePrefixForIpv6SourceNat", "SubnetMappings", "Subnets"}
	return kind{
		Type: "AWS::ElasticLoadBalancingV2::LoadBalancer", Identity: sdk.ByName, LookFirst: true, CreateOnly: []string{"Name", "Scheme", "Type"},
		Unhandled: sdk.Because(map[string]string{
			"reserved capacity": "EnableCapacityReservationProvisionStabilize MinimumLoadBalancerCapacity", "a pool of addresses": "Ipv4IpamPoolId",
		}),
		Create: func(ctx context.Context, c *call) (string, error) {
			values := c.Given(append([]string{"Name", "Scheme", "Type", "IpAddressType", "SecurityGroups"}, subnets...)...)
			out, err := sdk.Submit(ctx, c.Client.CreateLoadBalancer, &elb.CreateLoadBalancerInput{Tags: tagList(c.Tags())}, values, nil)
			if err != nil {
				return "", err
			}
			return *out.LoadBalancers[0].LoadBalancerArn, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			out, err := c.Client.DescribeLoadBalancers(ctx, &elb.DescribeLoadBalancersInput{Names: []string{c.Text("Name")}})
			if err != nil || len(out.LoadBalancers) == 0 {
				return sdk.Found{}, err
			}
			return found(ctx, c, out.LoadBalancers[0].LoadBalancerArn)
		},
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			switch b, err := getLoadBalancer(ctx, c); {
			case err != nil || b.State == nil || b.State.Code == types.LoadBalancerStateEnumProvisioning:
				return sdk.Usable, err
			case b.State.Code == types.LoadBalancerStateEnumFailed:
				return sdk.NotYet, sdk.Broken("the load balancer has failed", b.State.Reason)
			}
			return sdk.Settled, nil
		},
		Facets: []facet{
			{Properties: []string{"SecurityGroups"}, Created: true, Put: declineNoGroups},
			{Properties: subnets, Created: true, Defaults: map[string]any{"EnablePrefixForIpv6SourceNat": "off"}, Put: sdk.PutByID((*elb.Client).SetSubnets, id, nil, subnets...)},
			{
				Properties: []string{"IpAddressType"}, Created: true, Defaults: map[string]any{"IpAddressType": "ipv4"},
				Put: sdk.PutByID((*elb.Client).SetIpAddressType, id, nil, "IpAddressType"),
			},
			{Properties: []string{"SecurityGroups"}, Created: true, Defaults: map[string]any{"SecurityGroups": []any{}}, Put: putGroups},
			{Properties: []string{privateLink}, Defaults: map[string]any{privateLink: "on"}, Put: putGroups},
			attributes("LoadBalancerAttributes", putBalancerAttributes),
			tags(),
		},
		Read: readLoadBalancer, Delete: sdk.CallByID((*elb.Client).DeleteLoadBalancer, id),
	}
}

// declineNoGroups delegates to Cloud Control an update that removes all security groups. The Elastic Load Balancing API rejects an empty
// list for an Application Load Balancer.
func declineNoGroups(_ context.Context, c *call) error {
	if c.Emptied("SecurityGroups") && cmp.Or(c.Text("Type"), "application") == "application" {
		return sdk.HandOver("SecurityGroups can't be taken away: name the VPC's default group")
	}
	return nil
}

func getLoadBalancer(ctx context.Context, c *call) (*types.LoadBalancer, error) {
	out, err := c.Client.DescribeLoadBalancers(ctx, &elb.DescribeLoadBalancersInput{LoadBalancerArns: []string{c.PhysicalID}})
	if err != nil {
		return nil, err
	}
	return sdk.Sole(out.LoadBalancers, "load balancer", c.PhysicalID)
}

var loadBalancerView = sdk.View{
	Properties: map[string]string{"Name": "LoadBalancerName", "Subnets": "AvailabilityZones/*/SubnetId"},
	Attributes: map[string]string{
		"CanonicalHostedZoneID": "CanonicalHostedZoneId", "DNSName": "DNSName", "LoadBalancerArn": "LoadBalancerArn",
		"LoadBalancerFullName": "FullName", "LoadBalancerName": "LoadBalancerName", "SecurityGroups": "SecurityGroups",
	},
}

func readLoadBalancer(ctx context.Context, c *call) (sdk.Live, error) {
	b, err := getLoadBalancer(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	var mappings []any
	for _, zone := range b.AvailabilityZones {
		mappings = append(mappings, sdk.Filled(sdk.Dig(sdk.Tree(zone), "LoadBalancerAddresses/0"), map[string]any{"SubnetId": zone.SubnetId}))
	}
	live := loadBalancerView.Of(c.Type, b, map[string]any{"SubnetMappings": mappings, "FullName": strings.TrimPrefix(resourceOf(c.PhysicalID), "loadbalancer/")})
	// A template sets either Subnets or SubnetMappings, because the API accepts only one of them. Report only the one that it uses.
	if c.Known("SubnetMappings") == nil {
		delete(live.Properties, "SubnetMappings")
	} else {
		delete(live.Properties, "Subnets")
	}
	out, err := c.Client.DescribeLoadBalancerAttributes(ctx, &elb.DescribeLoadBalancerAttributesInput{LoadBalancerArn: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	readAttributes(c, live, "LoadBalancerAttributes", out)
	return withTags(ctx, c, live)
}

// maxBalancerAttributes is the number of attributes that ModifyLoadBalancerAttributes accepts in one request.
// https://github.com/hashicorp/terraform-provider-aws/issues/46461
const maxBalancerAttributes = 20

// putBalancerAttributes sends a load balancer's attributes in as many requests as they need. The list is sorted by key, so the first
// request has all the attributes of the logs, which depend on each other.
func putBalancerAttributes(ctx context.Context, c *call, values map[string]any) error {
	all, _ := values["Attributes"].([]any)
	for some := range slices.Chunk(all, maxBalancerAttributes) {
		in := elb.ModifyLoadBalancerAttributesInput{LoadBalancerArn: &c.PhysicalID}
		if _, err := sdk.Submit(ctx, c.Client.ModifyLoadBalancerAttributes, &in, map[string]any{"Attributes": some}, nil); err != nil {
			return err
		}
	}
	return nil
}
