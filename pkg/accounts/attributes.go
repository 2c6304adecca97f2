package accounts

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	ec2types "github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
)

var _ run.Attributes = facts{}

// Attribute implements run.Attributes. It calls the EC2 Describe action that returns the attribute.
func (f facts) Attribute(ctx context.Context, account, region, typeName, id, name string) (string, bool, error) {
	client := f.aws.ec2(account, region)
	value, err := attribute(ctx, client, typeName, id, name)
	if err != nil {
		return "", false, fmt.Errorf("reading %s of %s in %s: %w", name, id, region, err)
	}
	return value, true, nil
}

func attribute(ctx context.Context, client *ec2.Client, typeName, id, name string) (string, error) {
	ofVPC := func(more ...ec2types.Filter) []ec2types.Filter {
		return append(more, ec2types.Filter{Name: aws.String("vpc-id"), Values: []string{id}})
	}
	key, tagged := strings.CutPrefix(name, "Tags.")
	switch {
	case typeName == "AWS::EC2::VPC::Id" && tagged:
		out, err := client.DescribeVpcs(ctx, &ec2.DescribeVpcsInput{VpcIds: []string{id}})
		if err != nil {
			return "", err
		}
		return only(out.Vpcs, func(v ec2types.Vpc) string { return tagValue(v.Tags, key) })
	case typeName == "AWS::EC2::VPC::Id" && name == "DefaultNetworkAcl":
		out, err := client.DescribeNetworkAcls(ctx, &ec2.DescribeNetworkAclsInput{Filters: ofVPC(ec2types.Filter{Name: aws.String("default"), Values: []string{"true"}})})
		if err != nil {
			return "", err
		}
		return only(out.NetworkAcls, func(a ec2types.NetworkAcl) string { return aws.ToString(a.NetworkAclId) })
	case typeName == "AWS::EC2::VPC::Id" && name == "DefaultSecurityGroup":
		out, err := client.DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{Filters: ofVPC(ec2types.Filter{Name: aws.String("group-name"), Values: []string{"default"}})})
		if err != nil {
			return "", err
		}
		return only(out.SecurityGroups, func(g ec2types.SecurityGroup) string { return aws.ToString(g.GroupId) })
	case typeName == "AWS::EC2::Subnet::Id":
		out, err := client.DescribeSubnets(ctx, &ec2.DescribeSubnetsInput{SubnetIds: []string{id}})
		if err != nil {
			return "", err
		}
		return only(out.Subnets, func(s ec2types.Subnet) string {
			switch name {
			case "AvailabilityZone":
				return aws.ToString(s.AvailabilityZone)
			case "VpcId":
				return aws.ToString(s.VpcId)
			}
			return tagValue(s.Tags, key)
		})
	case typeName == "AWS::EC2::SecurityGroup::Id" && tagged:
		out, err := client.DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{GroupIds: []string{id}})
		if err != nil {
			return "", err
		}
		return only(out.SecurityGroups, func(g ec2types.SecurityGroup) string { return tagValue(g.Tags, key) })
	}
	return "", fmt.Errorf("a %s has no such attribute", typeName)
}

// only expects a list with exactly one item, and returns read(item). It returns an error if the list is empty or has several items.
func only[T any](found []T, read func(T) string) (string, error) {
	if len(found) != 1 {
		return "", fmt.Errorf("found %d resources instead of one", len(found))
	}
	return read(found[0]), nil
}

func tagValue(tags []ec2types.Tag, key string) string {
	for _, t := range tags {
		if aws.ToString(t.Key) == key {
			return aws.ToString(t.Value)
		}
	}
	return ""
}
