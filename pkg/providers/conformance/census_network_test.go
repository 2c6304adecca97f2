//go:build emulators

package conformance

import (
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"
)

// network returns the resource counters for EC2's networking types.
func network() map[string]resourceCounter {
	rules := func(egress bool) resourceCounter {
		return chosen("DescribeSecurityGroupRules", ec2.NewFromConfig, (*ec2.Client).DescribeSecurityGroupRules,
			func(out *ec2.DescribeSecurityGroupRulesOutput) (ids []string) {
				for _, r := range out.SecurityGroupRules {
					if aws.ToBool(r.IsEgress) == egress {
						ids = append(ids, aws.ToString(r.SecurityGroupRuleId))
					}
				}
				return ids
			})
	}
	return map[string]resourceCounter{
		"AWS::EC2::VPC":             listed("DescribeVpcs", ec2.NewFromConfig, (*ec2.Client).DescribeVpcs, "Vpcs/*/VpcId"),
		"AWS::EC2::FlowLog":         listed("DescribeFlowLogs", ec2.NewFromConfig, (*ec2.Client).DescribeFlowLogs, "FlowLogs/*/FlowLogId"),
		"AWS::EC2::Subnet":          listed("DescribeSubnets", ec2.NewFromConfig, (*ec2.Client).DescribeSubnets, "Subnets/*/SubnetId"),
		"AWS::EC2::InternetGateway": listed("DescribeInternetGateways", ec2.NewFromConfig, (*ec2.Client).DescribeInternetGateways, "InternetGateways/*/InternetGatewayId"),
		"AWS::EC2::VPCGatewayAttachment": chosen("DescribeInternetGateways", ec2.NewFromConfig, (*ec2.Client).DescribeInternetGateways,
			func(out *ec2.DescribeInternetGatewaysOutput) (ids []string) {
				for _, g := range out.InternetGateways {
					for _, a := range g.Attachments {
						ids = append(ids, aws.ToString(g.InternetGatewayId)+" "+aws.ToString(a.VpcId))
					}
				}
				return ids
			}),
		"AWS::EC2::RouteTable": listed("DescribeRouteTables", ec2.NewFromConfig, (*ec2.Client).DescribeRouteTables, "RouteTables/*/RouteTableId"),
		"AWS::EC2::Route": chosen("DescribeRouteTables", ec2.NewFromConfig, (*ec2.Client).DescribeRouteTables,
			func(out *ec2.DescribeRouteTablesOutput) (ids []string) {
				for _, table := range out.RouteTables {
					for i, r := range table.Routes {
						to := aws.ToString(r.DestinationCidrBlock) + aws.ToString(r.DestinationIpv6CidrBlock) + aws.ToString(r.DestinationPrefixListId)
						ids = append(ids, fmt.Sprint(aws.ToString(table.RouteTableId), " ", to, " ", i))
					}
				}
				return ids
			}),
		"AWS::EC2::SubnetRouteTableAssociation": listed("DescribeRouteTables", ec2.NewFromConfig, (*ec2.Client).DescribeRouteTables,
			"RouteTables/*/Associations/*/RouteTableAssociationId"),
		"AWS::EC2::EIP": listed("DescribeAddresses", ec2.NewFromConfig, (*ec2.Client).DescribeAddresses, "Addresses/*/AllocationId"),
		"AWS::EC2::NatGateway": chosen("DescribeNatGateways", ec2.NewFromConfig, (*ec2.Client).DescribeNatGateways,
			func(out *ec2.DescribeNatGatewaysOutput) (ids []string) {
				for _, g := range out.NatGateways {
					if g.State != ec2types.NatGatewayStateDeleted && g.State != ec2types.NatGatewayStateDeleting {
						ids = append(ids, aws.ToString(g.NatGatewayId))
					}
				}
				return ids
			}),
		"AWS::EC2::SecurityGroup":        listed("DescribeSecurityGroups", ec2.NewFromConfig, (*ec2.Client).DescribeSecurityGroups, "SecurityGroups/*/GroupId"),
		"AWS::EC2::SecurityGroupIngress": rules(false),
		"AWS::EC2::SecurityGroupEgress":  rules(true),
	}
}
