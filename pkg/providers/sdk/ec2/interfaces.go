package ec2

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// lambdaInterface is the prefix of the description of Lambda's network interfaces.
const lambdaInterface = "AWS Lambda VPC ENI"

// clearingInterfaces wraps the delete of a subnet or security group, which network interfaces can block. "by" is the name of the EC2 filter
// that finds those interfaces.
//
// Lambda deletes a function's interfaces up to twenty minutes after the function is deleted, and uses the function's role to do so. If the
// role is gone by then, the detached interfaces remain, and this wrapper deletes them. Any other interfaces are listed in the error, and
// the engine retries the delete. https://docs.aws.amazon.com/lambda/latest/dg/configuration-vpc.html#configuration-vpc-enis
func clearingInterfaces(by string, remove func(context.Context, *call) error) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		deleteErr := remove(ctx, c)
		if !errorKinds.IsKind(deleteErr, provider.KindDependencyViolation) {
			return deleteErr
		}
		out, err := c.Client.DescribeNetworkInterfaces(ctx, &ec2.DescribeNetworkInterfacesInput{Filters: []types.Filter{filter(by, c.PhysicalID)}})
		if err != nil || len(out.NetworkInterfaces) == 0 {
			// No blocking network interfaces were found, or listing them failed, for example because the role lacks the permission. Return
			// the error of the delete itself.
			return deleteErr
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
			Kind: provider.KindDependencyViolation, Code: awscall.Code(deleteErr), Err: deleteErr,
			Message: c.PhysicalID + " still has network interfaces: " + strings.Join(left, ", "),
		}
	}
}
