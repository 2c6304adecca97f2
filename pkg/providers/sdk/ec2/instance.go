package ec2

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcepolicy"
)

// launchedWith lists the properties that are passed unchanged to RunInstances and never updated.
var launchedWith = strings.Fields(`AdditionalInfo CpuOptions EnclaveOptions HibernationOptions ImageId Ipv6AddressCount Ipv6Addresses
	KernelId KeyName LaunchTemplate LicenseSpecifications NetworkInterfaces PrivateDnsNameOptions PrivateIpAddress RamdiskId SecurityGroups SubnetId`)

// placedBy lists the properties that RunInstances takes inside Placement.
var placedBy = strings.Fields("Affinity AvailabilityZone HostId HostResourceGroupArn PlacementGroupName Tenancy")

// instance returns the provider for instances. It waits until the instance is running, because the launch can fail. Elastic IP addresses
// and target groups also need a running instance.
func instance() sdk.Kind[*ec2.Client] {
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::Instance", Identity: sdk.ByToken, NeedsMark: true, CheckUpdate: checkDisks,
		CreateOnly: slices.Concat(launchedWith, placedBy, []string{"PropagateTagsToVolumeOnCreation"}),
		Unhandled: sdk.Because(map[string]string{
			"newer than the provider": "AvailabilityZoneId",
			"withdrawn by AWS":        "ElasticGpuSpecifications ElasticInferenceAccelerators", "resources of their own": "SsmAssociations Volumes",
		}),
		Create: runInstance, Find: instances().find, Stable: instanceLevel, Facets: instanceFacets(), Read: readInstance,
		Delete: func(ctx context.Context, c *call) error {
			return sdk.Err(c.Client.TerminateInstances(ctx, &ec2.TerminateInstancesInput{InstanceIds: []string{c.PhysicalID}}))
		},
		// The instance's subnet and security groups can't be deleted until the instance is terminated.
		Gone: sdk.UntilNotFound(getInstance),
	}
}

// instances lists the instances that are not terminated. During a create, the new instance is included even if it has terminated, so that
// the error can give the reason.
func instances() listing[types.Instance] {
	return listing[types.Instance]{
		name:  "instance",
		known: func(i types.Instance) (string, []types.Tag) { return *i.InstanceId, i.Tags },
		list: func(ctx context.Context, c *call, ids []string, filters []types.Filter) (all []types.Instance, err error) {
			out, err := c.Client.DescribeInstances(ctx, &ec2.DescribeInstancesInput{InstanceIds: ids, Filters: filters})
			if err != nil {
				return nil, err
			}
			for _, r := range out.Reservations {
				all = append(all, r.Instances...)
			}
			return slices.DeleteFunc(all, func(i types.Instance) bool {
				if len(ids) == 0 {
					return ended(&i)
				}
				return !c.Creating() && i.State.Name == types.InstanceStateNameTerminated
			}), nil
		},
	}
}

func ended(i *types.Instance) bool {
	return i.State.Name == types.InstanceStateNameShuttingDown || i.State.Name == types.InstanceStateNameTerminated
}

func getInstance(ctx context.Context, c *call) (*types.Instance, error) {
	return instances().get(ctx, c, c.PhysicalID)
}

func runInstance(ctx context.Context, c *call) (string, error) {
	in := ec2.RunInstancesInput{
		MinCount: aws.Int32(1), MaxCount: aws.Int32(1), ClientToken: c.AttemptToken(), TagSpecifications: tagged(c, types.ResourceTypeInstance),
		IamInstanceProfile: profileOf(c),
	}
	if own := sdk.TagList(sdk.TagsOf(c.Properties["Tags"]), tag); len(own) > 0 && c.Text("PropagateTagsToVolumeOnCreation") == "true" {
		in.TagSpecifications = append(in.TagSpecifications, types.TagSpecification{ResourceType: types.ResourceTypeVolume, Tags: own})
	}
	values := c.Given(append(strings.Fields(`CreditSpecification DisableApiTermination EbsOptimized InstanceInitiatedShutdownBehavior InstanceType
		BlockDeviceMappings MetadataOptions SecurityGroupIds UserData`), launchedWith...)...)
	if placement := c.Given(placedBy...); len(placement) > 0 {
		values["Placement"] = placement
	}
	if c.Has("Monitoring") {
		values["Monitoring"] = map[string]any{"Enabled": c.Properties["Monitoring"]}
	}
	values = sdk.Rewrite(values, "BlockDeviceMappings/*/NoDevice", func(any) any { return "" })
	out, err := sdk.Submit(ctx, c.Client.RunInstances, &in, values, sdk.Renames{"Placement/PlacementGroupName": "GroupName", "NetworkInterfaces/*/GroupSet": "Groups"})
	if err != nil {
		return "", err
	}
	return *out.Instances[0].InstanceId, nil
}

func instanceLevel(ctx context.Context, c *call) (sdk.Level, error) {
	i, err := getInstance(ctx, c)
	if err != nil {
		return sdk.NotYet, err
	}
	running := i.State.Name == types.InstanceStateNameRunning
	starts := c.Noted(started) != ""
	switch {
	case ended(i), starts && i.State.Name == types.InstanceStateNameStopped && c.Since("stopped") > time.Minute:
		return sdk.NotYet, sdk.Broken("the instance is "+string(i.State.Name), cmp.Or(i.StateReason, &types.StateReason{}).Message)
	case i.State.Name == types.InstanceStateNamePending, starts && !running:
		return sdk.Usable, nil
	case !c.NeverStable() || !running:
		return sdk.Settled, nil
	case c.Has("IamInstanceProfile") && i.IamInstanceProfile == nil:
		// The instance is running without its instance profile, which can happen if the profile was only seconds old at launch. Attach the
		// profile now, unless this poll must not change anything (c.Peek).
		if c.Peek {
			return sdk.NotYet, sdk.ErrWait
		}
		if err := putProfile(ctx, c); err != nil {
			return sdk.NotYet, err
		}
	}
	return statusChecksLevel(ctx, c)
}

// statusChecksLevel reports whether an instance has satisfied its CreationPolicy. Where CloudFormation waits for a resource signal, this
// provider waits for the instance's status checks to pass.
func statusChecksLevel(ctx context.Context, c *call) (sdk.Level, error) {
	signals, err := resourcepolicy.SignalsOf(c.CreationPolicy)
	if err != nil {
		return sdk.NotYet, sdk.Invalid(err.Error())
	}
	if signals.Count == 0 {
		return sdk.Settled, nil
	}
	passed, err := PassedChecks(ctx, c.Client, []string{c.PhysicalID})
	if err != nil || passed[c.PhysicalID] {
		return sdk.Settled, err
	}
	c.Prolong()
	if c.Since("running") > signals.HealthTimeout {
		return sdk.NotYet, sdk.Broken("the instance has not passed its status checks in the time of its CreationPolicy")
	}
	return sdk.Usable, nil
}

// PassedChecks reports which of the instances have passed their status checks.
func PassedChecks(ctx context.Context, client *ec2.Client, ids []string) (map[string]bool, error) {
	passed := map[string]bool{}
	ok := func(s *types.InstanceStatusSummary) bool { return s != nil && s.Status == types.SummaryStatusOk }
	for some := range slices.Chunk(ids, 100) {
		out, err := (*ec2.Client).DescribeInstanceStatus(client, ctx, &ec2.DescribeInstanceStatusInput{InstanceIds: some})
		if err != nil {
			return passed, errorKinds.Unless(err, provider.KindNotFound) // A new instance may not be visible yet.
		}
		for _, s := range out.InstanceStatuses {
			passed[aws.ToString(s.InstanceId)] = ok(s.InstanceStatus) && ok(s.SystemStatus)
		}
	}
	return passed, nil
}

var instanceView = sdk.View{
	Properties: map[string]string{
		"Affinity": "Placement/Affinity", "AvailabilityZone": "Placement/AvailabilityZone", "HostId": "Placement/HostId", "Tenancy": "Placement/Tenancy",
		"HostResourceGroupArn": "Placement/HostResourceGroupArn", "PlacementGroupName": "Placement/GroupName",
		"SecurityGroupIds": "SecurityGroups/*/GroupId", "SecurityGroups": "SecurityGroups/*/GroupName",
		// These properties are not read, because the live values include the AMI's devices and any devices that other resources attach.
		"BlockDeviceMappings": "", "NetworkInterfaces": "",
	},
	Attributes: map[string]string{
		"AvailabilityZone": "Placement/AvailabilityZone", "InstanceId": "InstanceId", "PrivateDnsName": "PrivateDnsName", "PrivateIp": "PrivateIpAddress",
		"PublicDnsName": "PublicDnsName", "PublicIp": "PublicIpAddress", "State": "State", "VpcId": "VpcId",
	},
}

func readInstance(ctx context.Context, c *call) (sdk.Live, error) {
	i, err := getInstance(ctx, c)
	if err != nil {
		return sdk.Live{}, err
	}
	more := map[string]any{
		"Monitoring": i.Monitoring != nil && (i.Monitoring.State == types.MonitoringStateEnabled || i.Monitoring.State == types.MonitoringStatePending),
		"State":      map[string]any{"Code": fmt.Sprint(aws.ToInt32(i.State.Code)), "Name": i.State.Name}, "Tags": model(i.Tags),
	}
	if p := i.IamInstanceProfile; p != nil {
		more["IamInstanceProfile"] = p.Arn
		if c.Known("IamInstanceProfile") != aws.ToString(p.Arn) {
			more["IamInstanceProfile"] = path.Base(aws.ToString(p.Arn))
		}
	}
	for _, name := range []string{"DisableApiTermination", "InstanceInitiatedShutdownBehavior", "UserData"} {
		if !c.Asks(name) {
			continue
		}
		if more[name], err = instanceAttribute(ctx, c, name); err != nil {
			return sdk.Live{}, err
		}
	}
	if c.Known("CreditSpecification") != nil {
		out, err := c.Client.DescribeInstanceCreditSpecifications(ctx, &ec2.DescribeInstanceCreditSpecificationsInput{InstanceIds: []string{c.PhysicalID}})
		if err != nil {
			return sdk.Live{}, err
		}
		more["CreditSpecification"] = sdk.Dig(sdk.Tree(out), "InstanceCreditSpecifications/0")
	}
	live := instanceView.Of(c.Type, i, more)
	live.Stopped = i.State.Name == types.InstanceStateNameStopped || i.State.Name == types.InstanceStateNameStopping
	return live, nil
}

func instanceAttribute(ctx context.Context, c *call, property string) (any, error) {
	name := types.InstanceAttributeName(strings.ToLower(property[:1]) + property[1:])
	out, err := c.Client.DescribeInstanceAttribute(ctx, &ec2.DescribeInstanceAttributeInput{InstanceId: &c.PhysicalID, Attribute: name})
	return sdk.Dig(sdk.Tree(out), property+"/Value"), err
}
