package cloud

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

type vpcQuery struct {
	Filter                  map[string]string `json:"filter"`
	ReturnAsymmetricSubnets bool              `json:"returnAsymmetricSubnets"`
	SubnetGroupNameTag      string            `json:"subnetGroupNameTag"`
	// ReturnVpnGateways defaults to true.
	ReturnVpnGateways *bool `json:"returnVpnGateways"`
}

// vpc implements the vpc-provider lookup (Vpc.fromLookup). It returns a VPC with its subnet groups. If the query sets
// returnAsymmetricSubnets, as the current construct does, the groups are returned in the field subnetGroups. If not, the result has
// separate lists for each subnet type, and all groups must span the same zones.
func vpc(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query vpcQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	client := ec2.NewFromConfig(in.cfg)
	found, err := findVPC(ctx, client, query.Filter)
	if err != nil {
		return nil, err
	}
	id := aws.ToString(found.VpcId)
	subnets, err := subnetsOf(ctx, client, id, query.SubnetGroupNameTag)
	if err != nil {
		return nil, err
	}
	out := map[string]any{"vpcId": id}
	if found.CidrBlock != nil {
		out["vpcCidrBlock"] = *found.CidrBlock
	}
	if found.OwnerId != nil {
		out["ownerAccountId"] = *found.OwnerId
	}
	groups := grouped(subnets)
	if query.ReturnAsymmetricSubnets {
		out["availabilityZones"] = []any{}
		out["subnetGroups"] = asymmetric(groups)
	} else if err := symmetric(out, groups, id); err != nil {
		return nil, err
	}
	if query.ReturnVpnGateways == nil || *query.ReturnVpnGateways {
		gateway, err := vpnGateway(ctx, client, id)
		if err != nil {
			return nil, err
		}
		if gateway != "" {
			out["vpnGatewayId"] = gateway
		}
	}
	return out, nil
}

func findVPC(ctx context.Context, client *ec2.Client, filter map[string]string) (types.Vpc, error) {
	by := map[string][]string{}
	for name, value := range filter {
		by[name] = []string{value}
	}
	found, err := awscall.All(ctx, ec2.NewDescribeVpcsPaginator(client, &ec2.DescribeVpcsInput{Filters: filters(by)}),
		func(page *ec2.DescribeVpcsOutput) []types.Vpc { return page.Vpcs })
	if err != nil {
		return types.Vpc{}, wrapCallError("ec2:DescribeVpcs", err)
	}
	what := "VPC"
	if len(by) > 0 {
		what += " with " + formatFilters(by)
	}
	return only(found, what)
}

// vpnGateway returns the ID of the attached VPN gateway, or "" unless there is exactly one.
func vpnGateway(ctx context.Context, client *ec2.Client, vpc string) (string, error) {
	out, err := client.DescribeVpnGateways(ctx, &ec2.DescribeVpnGatewaysInput{Filters: filters(map[string][]string{
		"attachment.vpc-id": {vpc}, "attachment.state": {"attached"}, "state": {"available"},
	})})
	if err != nil {
		return "", wrapCallError("ec2:DescribeVpnGateways", err)
	}
	if len(out.VpnGateways) != 1 {
		return "", nil
	}
	return aws.ToString(out.VpnGateways[0].VpnGatewayId), nil
}

// group holds the subnets with the same type and group name, sorted by zone.
type group struct {
	kind    subnetType
	name    string
	subnets []subnet
}

// grouped groups subnets by type and name. Like the CDK CLI, it keeps the groups in EC2's order, because constructs select subnets in that
// order.
func grouped(subnets []subnet) []*group {
	var groups []*group
	for _, s := range subnets {
		i := slices.IndexFunc(groups, func(g *group) bool { return g.kind == s.kind && g.name == s.name })
		if i < 0 {
			i = len(groups)
			groups = append(groups, &group{kind: s.kind, name: s.name})
		}
		groups[i].subnets = append(groups[i].subnets, s)
	}
	for _, g := range groups {
		slices.SortStableFunc(g.subnets, func(a, b subnet) int { return strings.Compare(a.zone, b.zone) })
	}
	return groups
}

func asymmetric(groups []*group) []any {
	out := []any{}
	for _, g := range groups {
		subnets := []any{}
		for _, s := range g.subnets {
			one := map[string]any{"subnetId": s.id, "availabilityZone": s.zone, "routeTableId": s.routeTable}
			if s.cidr != "" {
				one["cidr"] = s.cidr
			}
			subnets = append(subnets, one)
		}
		out = append(out, map[string]any{"name": g.name, "type": string(g.kind), "subnets": subnets})
	}
	return out
}

// symmetric adds flat lists for each subnet type to the lookup's result, such as publicSubnetIds and publicSubnetNames. The CDK constructs
// that read these lists expect each subnet group to have one subnet in each of the same Availability Zones.
func symmetric(out map[string]any, groups []*group, vpc string) error {
	lists := map[string][]string{}
	var zones []string
	for i, g := range groups {
		kind := strings.ToLower(string(g.kind))
		var own []string
		for _, s := range g.subnets {
			own = append(own, s.zone)
			lists[kind+"SubnetIds"] = append(lists[kind+"SubnetIds"], s.id)
			lists[kind+"SubnetRouteTableIds"] = append(lists[kind+"SubnetRouteTableIds"], s.routeTable)
		}
		lists[kind+"SubnetNames"] = append(lists[kind+"SubnetNames"], g.name)
		if i == 0 {
			zones = own
		}
		if !slices.Equal(own, zones) {
			return &AsymmetricError{VPC: vpc, Zones: [2][]string{zones, own}}
		}
	}
	out["availabilityZones"] = collections.AnyList(zones)
	for _, name := range slices.Sorted(maps.Keys(lists)) {
		out[name] = collections.AnyList(lists[name])
	}
	return nil
}

// AsymmetricError reports that a VPC's subnet groups are not all in the same Availability Zones. The app's version of aws-cdk-lib does not
// support such a VPC.
type AsymmetricError struct {
	VPC   string
	Zones [2][]string
}

// Error implements error.
func (e *AsymmetricError) Error() string {
	return "the groups of subnets of " + e.VPC + " are not in the same zones: " + strings.Join(e.Zones[0], ", ") + " and " + strings.Join(e.Zones[1], ", ")
}

// Next returns advice on how to fix the error.
func (e *AsymmetricError) Next() string {
	return "Use an aws-cdk-lib that asks for asymmetric subnets (Vpc.fromLookup does), or tag the subnets with aws-cdk:subnet-name."
}
