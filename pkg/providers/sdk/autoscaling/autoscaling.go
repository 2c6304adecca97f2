// Package autoscaling provisions Auto Scaling groups through their service's own API, and follows their CreationPolicy, and the rolling
// update or the instance refresh of their UpdatePolicy.
package autoscaling

import (
	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/autoscaling"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call  = sdk.Call[*client]
	facet = sdk.Facet[*client]
)

// client has the Auto Scaling client, and the EC2 and Elastic Load Balancing clients that check the health of instances.
type client struct {
	*autoscaling.Client
	ec2 *ec2.Client
	elb *elb.Client
}

// Service returns the providers for the EC2 Auto Scaling resource types.
func Service() sdk.Set {
	return sdk.Service[*client]{
		Name: "autoscaling", Errors: errorKinds, Kinds: []sdk.Kind[*client]{group()},
		New: func(cfg aws.Config) *client {
			return &client{autoscaling.NewFromConfig(cfg), ec2.NewFromConfig(cfg), elb.NewFromConfig(cfg)}
		},
	}
}

// errorKinds classifies the service's own error codes. There is no code for a missing group, so each step first calls
// DescribeAutoScalingGroups to check that the group exists.
// https://docs.aws.amazon.com/autoscaling/ec2/APIReference/API_DeleteAutoScalingGroup.html#API_DeleteAutoScalingGroup_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindAlreadyExists: "AlreadyExists",
	provider.KindConflict:      "ResourceContention ScalingActivityInProgress InstanceRefreshInProgress",
	provider.KindPropagation:   "ServiceLinkedRoleFailure",
})
