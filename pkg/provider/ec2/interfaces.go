package ec2

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/internal/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/provider"
)

// lambdaInterface begins the description of the network interfaces of functions.
const lambdaInterface = "AWS Lambda VPC ENI"

// pastInterfaces is the deletion of what network interfaces can be in, which a filter finds. Lambda deletes those of a function up to
// twenty minutes after it and under its role: where that is gone by then, they stay, detached. These are deleted here, and all others are
// named in the refusal, which the engine outwaits.
// https://docs.aws.amazon.com/lambda/latest/dg/configuration-vpc.html#configuration-vpc-enis
func pastInterfaces(by string, remove func(context.Context, *call) error) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		refusal := remove(ctx, c)
		if !errorKinds.IsKind(refusal, provider.KindDependencyViolation) {
			return refusal
		}
		out, err := c.Client.DescribeNetworkInterfaces(ctx, &ec2.DescribeNetworkInterfacesInput{Filters: []types.Filter{filter(by, c.PhysicalID)}})
		if err != nil || len(out.NetworkInterfaces) == 0 {
			return refusal // a role need not be allowed to look
		}
		var left []string
		for _, i := range out.NetworkInterfaces {
			about := cmp.Or(aws.ToString(i.Description), string(i.InterfaceType))
			if i.Status == types.NetworkInterfaceStatusAvailable && strings.HasPrefix(about, lambdaInterface) {
				_, err := c.Client.DeleteNetworkInterface(ctx, &ec2.DeleteNetworkInterfaceInput{NetworkInterfaceId: i.NetworkInterfaceId})
				if errorKinds.Unless(err, provider.KindNotFound) == nil {
					continue
				}
			}
			left = append(left, fmt.Sprintf("%s (%s)", aws.ToString(i.NetworkInterfaceId), about))
		}
		if len(left) == 0 {
			return remove(ctx, c)
		}
		if most := 3; len(left) > most {
			left = append(left[:most], fmt.Sprintf("%d more", len(left)-most))
		}
		return &provider.Error{
			Kind: provider.KindDependencyViolation, Code: awscall.Code(refusal), Err: refusal,
			Message: c.PhysicalID + " still has network interfaces: " + strings.Join(left, ", "),
		}
	}
}
