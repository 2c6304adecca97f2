package cloud

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// subnetType is the CDK's classification of a subnet (VpcSubnetGroupType).
type subnetType string

const (
	public   subnetType = "Public"
	private  subnetType = "Private"
	isolated subnetType = "Isolated"
)

// The tags that CDK writes on the subnets of its own VPCs.
const (
	typeTag = "aws-cdk:subnet-type"
	nameTag = "aws-cdk:subnet-name"
)

type subnet struct {
	id, zone, cidr, name, routeTable string
	kind                             subnetType
}

// subnetsOf lists a VPC's subnets. If groupTag is set, every subnet must have that tag, and the tag's value is the subnet's group name.
// Otherwise the group name comes from the CDK's tag or, failing that, from the subnet's type.
func subnetsOf(ctx context.Context, client *ec2.Client, vpc, groupTag string) ([]subnet, error) {
	of := filters(map[string][]string{"vpc-id": {vpc}})
	listed, err := awscall.All(ctx, ec2.NewDescribeSubnetsPaginator(client, &ec2.DescribeSubnetsInput{Filters: of}),
		func(page *ec2.DescribeSubnetsOutput) []types.Subnet { return page.Subnets })
	if err != nil {
		return nil, wrapCallError("ec2:DescribeSubnets", err)
	}
	tables, err := awscall.All(ctx, ec2.NewDescribeRouteTablesPaginator(client, &ec2.DescribeRouteTablesInput{Filters: of}),
		func(page *ec2.DescribeRouteTablesOutput) []types.RouteTable { return page.RouteTables })
	if err != nil {
		return nil, wrapCallError("ec2:DescribeRouteTables", err)
	}
	out := make([]subnet, 0, len(listed))
	for _, s := range listed {
		id := aws.ToString(s.SubnetId)
		table := routeTables(tables).of(id)
		if table == nil {
			return nil, fmt.Errorf("subnet %s of %s has no route table, and the VPC no main one", id, vpc)
		}
		kind, err := classify(s, table)
		if err != nil {
			return nil, err
		}
		name := tag(s.Tags, cmp.Or(groupTag, nameTag))
		if name == "" && groupTag != "" {
			return nil, fmt.Errorf("subnet %s of %s has no tag %s, by which the app wants to name groups (subnetGroupNameTag)", id, vpc, groupTag)
		}
		out = append(out, subnet{
			id: id, zone: aws.ToString(s.AvailabilityZone), cidr: aws.ToString(s.CidrBlock),
			name: cmp.Or(name, string(kind)), kind: kind, routeTable: aws.ToString(table.RouteTableId),
		})
	}
	return out, nil
}

// classify returns the type of a subnet from the CDK's tag, or else infers it from the subnet's routes.
func classify(s types.Subnet, table *types.RouteTable) (subnetType, error) {
	if tagged := tag(s.Tags, typeTag); tagged != "" {
		if kind := subnetType(tagged); slices.Contains([]subnetType{public, private, isolated}, kind) {
			return kind, nil
		}
		return "", fmt.Errorf("the tag %s of subnet %s is %s, not %s, %s or %s", typeTag, aws.ToString(s.SubnetId), tagged, public, private, isolated)
	}
	leads := func(to func(types.Route) bool) bool { return slices.ContainsFunc(table.Routes, to) }
	anywhere := func(r types.Route) bool { return aws.ToString(r.DestinationCidrBlock) == "0.0.0.0/0" }
	switch {
	case aws.ToBool(s.MapPublicIpOnLaunch),
		leads(func(r types.Route) bool { return strings.HasPrefix(aws.ToString(r.GatewayId), "igw-") }):
		return public, nil
	case leads(func(r types.Route) bool { return anywhere(r) && (r.NatGatewayId != nil || r.TransitGatewayId != nil) }):
		return private, nil
	}
	return isolated, nil
}

// routeTables are the route tables of one VPC.
type routeTables []types.RouteTable

// of returns the route table associated with a subnet, or else the main route table. It returns nil if there is neither.
func (t routeTables) of(subnet string) *types.RouteTable {
	var main *types.RouteTable
	for i := range t {
		for _, a := range t[i].Associations {
			if aws.ToString(a.SubnetId) == subnet {
				return &t[i]
			}
			if main == nil && aws.ToBool(a.Main) {
				main = &t[i]
			}
		}
	}
	return main
}
