package elbv2

import (
	"cmp"
	"context"
	"slices"
	"strings"

	elb "github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2"
	"github.com/aws/aws-sdk-go-v2/service/elasticloadbalancingv2/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

var healthCheck = strings.Fields(`HealthCheckEnabled HealthCheckIntervalSeconds HealthCheckPath HealthCheckPort HealthCheckProtocol
	HealthCheckTimeoutSeconds HealthyThresholdCount Matcher UnhealthyThresholdCount`)

func targetGroup() kind {
	fixed := strings.Fields("IpAddressType Name Port Protocol ProtocolVersion TargetControlPort TargetType VpcId")
	return kind{
		Type: "AWS::ElasticLoadBalancingV2::TargetGroup", Identity: sdk.ByName, LookFirst: true, CreateOnly: fixed,
		Unhandled: map[string]string{"QuicCidEncryption": "newer than the provider", "QuicCidEncryptionEnabled": "newer than the provider"},
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := sdk.Submit(ctx, c.Client.CreateTargetGroup, &elb.CreateTargetGroupInput{Tags: tagList(c.Tags())}, c.Given(slices.Concat(fixed, healthCheck)...), nil)
			if err != nil {
				return "", err
			}
			return *out.TargetGroups[0].TargetGroupArn, nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			out, err := c.Client.DescribeTargetGroups(ctx, &elb.DescribeTargetGroupsInput{Names: []string{c.Text("Name")}})
			if err != nil || len(out.TargetGroups) == 0 {
				return sdk.Found{}, err
			}
			return found(ctx, c, out.TargetGroups[0].TargetGroupArn)
		},
		Facets: []facet{
			{
				Properties: healthCheck, Created: true, Defaults: map[string]any{"HealthCheckPort": "traffic-port"},
				Put: sdk.PutByID((*elb.Client).ModifyTargetGroup, "TargetGroupArn", nil, healthCheck...),
			},
			attributes("TargetGroupAttributes", func(ctx context.Context, c *call, values map[string]any) error {
				return sdk.Err(sdk.Submit(ctx, c.Client.ModifyTargetGroupAttributes, &elb.ModifyTargetGroupAttributesInput{TargetGroupArn: &c.PhysicalID}, values, nil))
			}),
			{Properties: []string{"Targets"}, Put: putTargets},
			tags(),
		},
		Read: readTargetGroup, Delete: sdk.CallByID((*elb.Client).DeleteTargetGroup, "TargetGroupArn"),
	}
}

// putTargets deregisters the old targets first, because a Lambda target group can have only one target. A target that gets
// another QuicServerId must be deregistered too, or RegisterTargets rejects it
// (https://github.com/go-to-k/cdkd/blob/a9d53ec6/src/provisioning/providers/elbv2/target-group.ts).
func putTargets(ctx context.Context, c *call) error {
	key := func(target any) string {
		field := func(name string) string { return sdk.Text(sdk.Dig(target, name)) }
		return field("Id") + " " + cmp.Or(field("Port"), c.Text("Port")) + " " + field("QuicServerId")
	}
	want, _ := c.Properties["Targets"].([]any)
	had, _ := c.Previous["Targets"].([]any)
	stays := map[string]bool{}
	for _, target := range want {
		stays[key(target)] = true
	}
	for _, target := range had {
		if stays[key(target)] {
			continue
		}
		in := elb.DeregisterTargetsInput{TargetGroupArn: &c.PhysicalID}
		// Deregister each target separately, because a target that no longer exists would fail a whole batch.
		if _, err := sdk.Submit(ctx, c.Client.DeregisterTargets, &in, map[string]any{"Targets": []any{target}}, nil); err != nil && awscall.Code(err) != "InvalidTarget" {
			return err
		}
	}
	if len(want) == 0 {
		return nil
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.RegisterTargets, &elb.RegisterTargetsInput{TargetGroupArn: &c.PhysicalID}, c.Given("Targets"), nil))
}

var targetGroupView = sdk.View{
	Properties: map[string]string{"Name": "TargetGroupName"},
	Attributes: map[string]string{"LoadBalancerArns": "LoadBalancerArns", "TargetGroupArn": "TargetGroupArn", "TargetGroupFullName": "FullName", "TargetGroupName": "TargetGroupName"},
}

func readTargetGroup(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.DescribeTargetGroups(ctx, &elb.DescribeTargetGroupsInput{TargetGroupArns: []string{c.PhysicalID}})
	if err != nil || len(out.TargetGroups) == 0 {
		return sdk.Live{}, cmp.Or(err, sdk.NotFound("target group", c.PhysicalID))
	}
	var targets []*types.TargetDescription
	// If the template lists no targets, any live targets belong to an ECS service or an Auto Scaling group.
	if c.Known("Targets") != nil {
		health, err := c.Client.DescribeTargetHealth(ctx, &elb.DescribeTargetHealthInput{TargetGroupArn: &c.PhysicalID})
		if err != nil {
			return sdk.Live{}, err
		}
		for _, h := range health.TargetHealthDescriptions {
			if h.TargetHealth == nil || h.TargetHealth.State != types.TargetHealthStateEnumDraining {
				targets = append(targets, h.Target)
			}
		}
	}
	live := targetGroupView.Of(c.Type, out.TargetGroups[0], map[string]any{"Targets": targets, "FullName": resourceOf(c.PhysicalID)})
	settings, err := c.Client.DescribeTargetGroupAttributes(ctx, &elb.DescribeTargetGroupAttributesInput{TargetGroupArn: &c.PhysicalID})
	if err != nil {
		return sdk.Live{}, err
	}
	readAttributes(c, live, "TargetGroupAttributes", settings)
	return withTags(ctx, c, live)
}
