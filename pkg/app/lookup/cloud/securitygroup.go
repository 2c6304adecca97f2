package cloud

import (
	"context"
	"errors"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
)

// securityGroup implements the security-group lookup (SecurityGroup.fromLookupById, fromLookupByName). It returns {securityGroupId,
// allowAllOutbound} of the only matching group.
func securityGroup(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query securityGroupQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	if (query.SecurityGroupID == "") == (query.SecurityGroupName == "") {
		return nil, errors.New("the query must have one of securityGroupId and securityGroupName")
	}
	by := map[string][]string{}
	input := &ec2.DescribeSecurityGroupsInput{}
	what := "security group " + query.SecurityGroupID + query.SecurityGroupName
	if query.SecurityGroupID != "" {
		input.GroupIds = []string{query.SecurityGroupID}
	} else {
		by["group-name"] = []string{query.SecurityGroupName}
	}
	if query.VpcID != "" {
		by["vpc-id"] = []string{query.VpcID}
		what += " in " + query.VpcID
	}
	input.Filters = filters(by)
	found, err := awscall.All(ctx, ec2.NewDescribeSecurityGroupsPaginator(ec2.NewFromConfig(in.cfg), input),
		func(page *ec2.DescribeSecurityGroupsOutput) []types.SecurityGroup { return page.SecurityGroups })
	switch awscall.Code(err) {
	case "InvalidGroup.NotFound", "InvalidSecurityGroupID.NotFound", "InvalidGroupId.Malformed":
		return nil, &NotFoundError{What: what}
	}
	if err != nil {
		return nil, wrapCallError("ec2:DescribeSecurityGroups", err)
	}
	one, err := only(found, what)
	if err != nil {
		return nil, err
	}
	return map[string]any{"securityGroupId": aws.ToString(one.GroupId), "allowAllOutbound": allowsAllOutbound(one.IpPermissionsEgress)}, nil
}

type securityGroupQuery struct {
	SecurityGroupID   string `json:"securityGroupId"`
	SecurityGroupName string `json:"securityGroupName"`
	VpcID             string `json:"vpcId"`
}

// allowsAllOutbound reports whether the rules allow all outbound traffic over both IPv4 and IPv6, which is how the construct defines
// allowAllOutbound.
func allowsAllOutbound(rules []types.IpPermission) bool {
	var four, six bool
	for _, r := range rules {
		if aws.ToString(r.IpProtocol) != "-1" {
			continue
		}
		for _, to := range r.IpRanges {
			four = four || aws.ToString(to.CidrIp) == "0.0.0.0/0"
		}
		for _, to := range r.Ipv6Ranges {
			six = six || aws.ToString(to.CidrIpv6) == "::/0"
		}
	}
	return four && six
}
