package ec2

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// namingReferrers wraps the delete of a security group. If a rule of another group refers to it, EC2 says only that it "has a dependent
// object", so the error gains the names of those groups.
func namingReferrers(remove func(context.Context, *call) error) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		deleteErr := remove(ctx, c)
		if !errorKinds.IsKind(deleteErr, provider.KindDependencyViolation) {
			return deleteErr
		}

		groups := referrers(ctx, c)
		if len(groups) == 0 {
			return deleteErr
		}

		var message string
		if explained, ok := errors.AsType[*provider.Error](deleteErr); ok {
			message = explained.Message
		} else if api, ok := errors.AsType[smithy.APIError](deleteErr); ok {
			message = api.ErrorMessage()
		}
		return &provider.Error{
			Kind: provider.KindDependencyViolation, Code: awscall.Code(deleteErr), Err: deleteErr,
			Message: texts.JoinNonEmpty("; ", strings.TrimSuffix(message, "."), "the rules of these security groups refer to it: "+texts.FirstFew(groups, 3)),
		}
	}
}

// referrers returns the other security groups whose rules refer to a group. It only explains an error, so it ignores a failed request.
func referrers(ctx context.Context, c *call) []string {
	refers := func(rule types.IpPermission) bool {
		return slices.ContainsFunc(rule.UserIdGroupPairs, func(pair types.UserIdGroupPair) bool { return aws.ToString(pair.GroupId) == c.PhysicalID })
	}

	var names []string
	for _, by := range []string{"ip-permission.group-id", "egress.ip-permission.group-id"} {
		out, err := c.Client.DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{Filters: []types.Filter{filter(by, c.PhysicalID)}})
		if err != nil {
			break
		}
		for _, g := range out.SecurityGroups {
			if id := aws.ToString(g.GroupId); id != c.PhysicalID && slices.ContainsFunc(slices.Concat(g.IpPermissions, g.IpPermissionsEgress), refers) {
				names = append(names, fmt.Sprintf("%s (%s)", id, aws.ToString(g.GroupName)))
			}
		}
	}
	return collections.SortUnique(names)
}
