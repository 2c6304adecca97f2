package ec2

import (
	"cmp"
	"context"
	"encoding/base64"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// started is the key under which the provider remembers, between polls, that this operation has restarted the instance (see Call.Note).
const started = "started"

// stopRequested is the key under which the provider remembers that this operation has stopped the instance.
const stopRequested = "stop requested"

// whileStopped lists the properties that can be changed only while the instance is stopped.
var whileStopped = []string{"EbsOptimized", "InstanceType", "UserData"}

// instanceFacets returns the steps that update an instance, one for each group of properties. The defaults come from
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-ec2-instance.html.
func instanceFacets() []sdk.Facet[*ec2.Client] {
	attribute := func(name string, defaultValue any, created bool) sdk.Facet[*ec2.Client] {
		return sdk.Facet[*ec2.Client]{
			Properties: []string{name}, Created: created, Defaults: map[string]any{name: defaultValue},
			Put: func(ctx context.Context, c *call) error { return putInstanceAttribute(ctx, c, name) },
		}
	}
	return []sdk.Facet[*ec2.Client]{
		attribute("DisableApiTermination", false, true), attribute("InstanceInitiatedShutdownBehavior", "stop", true), attribute("SourceDestCheck", true, false),
		{Properties: []string{"SecurityGroupIds"}, Created: true, Put: putInstanceGroups},
		{Properties: []string{"IamInstanceProfile"}, Created: true, Put: putProfile},
		{Properties: []string{"Monitoring"}, Created: true, Put: func(ctx context.Context, c *call) error {
			if c.Text("Monitoring") == "true" {
				return sdk.Err(c.Client.MonitorInstances(ctx, &ec2.MonitorInstancesInput{InstanceIds: []string{c.PhysicalID}}))
			}
			return sdk.Err(c.Client.UnmonitorInstances(ctx, &ec2.UnmonitorInstancesInput{InstanceIds: []string{c.PhysicalID}}))
		}},
		{Properties: []string{"MetadataOptions"}, Created: true, Put: func(ctx context.Context, c *call) error {
			options := sdk.Filled(c.Properties["MetadataOptions"], nil)
			if len(options) == 0 {
				return nil
			}
			return sdk.Err(sdk.Submit(ctx, c.Client.ModifyInstanceMetadataOptions, &ec2.ModifyInstanceMetadataOptionsInput{InstanceId: &c.PhysicalID}, options, nil))
		}},
		{Properties: []string{"BlockDeviceMappings"}, Created: true, Put: putDiskDeletion},
		tags(),
		{Properties: whileStopped, Created: true, Defaults: map[string]any{"EbsOptimized": false, "UserData": ""}, Put: putWhileStopped},
		{Properties: []string{"CreditSpecification"}, Created: true, Put: putCredits},
	}
}

// checkDisks passes any change of a disk but its DeleteOnTermination on to CloudFormation's handler, which asks for a replacement.
func checkDisks(c *call) error {
	edit := resourcetype.Edit{Type: c.Type, Before: c.Previous, After: c.Properties}
	if edit.Outcome("BlockDeviceMappings").MayReplace() && !c.Undoing {
		return sdk.HandOver("BlockDeviceMappings can't be changed in place")
	}
	return nil
}

// putDiskDeletion sends the DeleteOnTermination of each disk that states one.
func putDiskDeletion(ctx context.Context, c *call) error {
	in := ec2.ModifyInstanceAttributeInput{InstanceId: &c.PhysicalID}
	for _, disk := range jsonvalue.Objects(c.Properties["BlockDeviceMappings"]) {
		if deletes := sdk.Dig(disk, "Ebs/DeleteOnTermination"); deletes != nil {
			in.BlockDeviceMappings = append(in.BlockDeviceMappings, types.InstanceBlockDeviceMappingSpecification{
				DeviceName: new(sdk.Text(disk["DeviceName"])),
				Ebs:        &types.EbsInstanceBlockDeviceSpecification{DeleteOnTermination: new(sdk.Text(deletes) == "true")},
			})
		}
	}
	if len(in.BlockDeviceMappings) == 0 {
		return nil
	}

	_, err := c.Client.ModifyInstanceAttribute(ctx, &in)
	if awscall.Code(err) == "IncorrectInstanceState" { // The read reports a terminated instance as missing.
		return cmp.Or(sdk.Err(getInstance(ctx, c)), err)
	}
	return err
}

func putInstanceAttribute(ctx context.Context, c *call, name string) error {
	in := ec2.ModifyInstanceAttributeInput{InstanceId: &c.PhysicalID}
	if name != "UserData" {
		return sdk.Err(sdk.Submit(ctx, c.Client.ModifyInstanceAttribute, &in, map[string]any{name: map[string]any{"Value": c.Properties[name]}}, nil))
	}
	data, err := base64.StdEncoding.DecodeString(c.Text(name))
	if err != nil {
		return sdk.Invalid("UserData is not in Base64")
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.ModifyInstanceAttribute, &in, map[string]any{name: map[string]any{"Value": data}}, nil))
}

// putWhileStopped updates the properties that can change only while the instance is stopped. If any of them differs, it stops the instance,
// makes the changes and restarts the instance. It decides from the instance's live state, so a rollback restarts an instance that a failed
// update left stopped. An instance that its owner has stopped is changed and stays stopped.
func putWhileStopped(ctx context.Context, c *call) error {
	i, err := getInstance(ctx, c)
	if err != nil {
		return err
	}
	live := sdk.Tree(i)
	if c.Changed("UserData") {
		if live["UserData"], err = instanceAttribute(ctx, c, "UserData"); err != nil {
			return err
		}
	}
	differing := slices.DeleteFunc(slices.Clone(whileStopped), func(name string) bool {
		return !c.Has(name) || !c.Changed(name) || sdk.Text(live[name]) == c.Text(name)
	})
	ids := []string{c.PhysicalID}
	switch state := i.State.Name; {
	case len(differing) == 0 && (state == types.InstanceStateNameRunning || state == types.InstanceStateNamePending):
		return nil
	case state == types.InstanceStateNameRunning:
		c.Note(stopRequested, "yes")
		return cmp.Or(sdk.Err(c.Client.StopInstances(ctx, &ec2.StopInstancesInput{InstanceIds: ids})), sdk.ErrWait)
	case state != types.InstanceStateNameStopped:
		return sdk.ErrWait
	}
	for _, name := range differing {
		if err := putInstanceAttribute(ctx, c, name); err != nil {
			return err
		}
	}

	// A retry and a rollback know who has stopped the instance only from the read before the update. Without that read they start it,
	// because a wrong guess would otherwise cause an outage.
	isFirstTry := len(differing) > 0 && !c.Repeat && c.Attempt <= 1 && !c.Undoing
	if c.Noted(stopRequested) == "" && (c.WasStopped || isFirstTry) {
		c.Warn("the instance was stopped before this update, and it stays stopped")
		return nil
	}

	c.Note(started, "yes")
	return sdk.Err(c.Client.StartInstances(ctx, &ec2.StartInstancesInput{InstanceIds: ids}))
}

func putInstanceGroups(ctx context.Context, c *call) error {
	groups := sdk.Texts(c.Properties["SecurityGroupIds"])
	if len(groups) == 0 {
		i, err := getInstance(ctx, c)
		if err != nil {
			return err
		}
		if groups, err = defaultGroups(ctx, c, aws.ToString(i.VpcId)); err != nil {
			return err
		}
	}
	return sdk.Err(c.Client.ModifyInstanceAttribute(ctx, &ec2.ModifyInstanceAttributeInput{InstanceId: &c.PhysicalID, Groups: groups}))
}

// defaultGroups returns the VPC's default security group, which applies if a resource specifies no groups.
func defaultGroups(ctx context.Context, c *call, vpc string) ([]string, error) {
	out, err := c.Client.DescribeSecurityGroups(ctx, &ec2.DescribeSecurityGroupsInput{Filters: []types.Filter{filter("vpc-id", vpc), filter("group-name", "default")}})
	return sdk.Texts(sdk.Dig(sdk.Tree(out), "SecurityGroups/*/GroupId")), err
}

func profileOf(c *call) *types.IamInstanceProfileSpecification {
	switch profile := c.Text("IamInstanceProfile"); {
	case profile == "":
		return nil
	case strings.HasPrefix(profile, "arn:"):
		return &types.IamInstanceProfileSpecification{Arn: &profile}
	default:
		return &types.IamInstanceProfileSpecification{Name: &profile}
	}
}

func putProfile(ctx context.Context, c *call) error {
	out, err := c.Client.DescribeIamInstanceProfileAssociations(ctx, &ec2.DescribeIamInstanceProfileAssociationsInput{Filters: []types.Filter{filter("instance-id", c.PhysicalID)}})
	if err != nil {
		return err
	}
	want := profileOf(c)
	for _, a := range out.IamInstanceProfileAssociations {
		switch {
		case aws.ToString(a.InstanceId) != c.PhysicalID || strings.HasPrefix(string(a.State), "disassociat"):
		case want == nil:
			return sdk.Err(c.Client.DisassociateIamInstanceProfile(ctx, &ec2.DisassociateIamInstanceProfileInput{AssociationId: a.AssociationId}))
		case path.Base(aws.ToString(a.IamInstanceProfile.Arn)) == path.Base(c.Text("IamInstanceProfile")):
			return nil
		default:
			return sdk.Err(c.Client.ReplaceIamInstanceProfileAssociation(ctx, &ec2.ReplaceIamInstanceProfileAssociationInput{AssociationId: a.AssociationId, IamInstanceProfile: want}))
		}
	}
	if want == nil {
		return nil
	}
	return sdk.Err(c.Client.AssociateIamInstanceProfile(ctx, &ec2.AssociateIamInstanceProfileInput{InstanceId: &c.PhysicalID, IamInstanceProfile: want}))
}

func putCredits(ctx context.Context, c *call) error {
	credits := sdk.Text(sdk.Dig(c.Properties, "CreditSpecification/CPUCredits"))
	if credits == "" {
		family, _, _ := strings.Cut(c.Text("InstanceType"), ".")
		if credits = map[string]string{"t2": "standard", "t3": "unlimited", "t3a": "unlimited", "t4g": "unlimited"}[family]; credits == "" {
			return nil // Other instance families have no CPU credits.
		}
	}
	out, err := c.Client.ModifyInstanceCreditSpecification(ctx, &ec2.ModifyInstanceCreditSpecificationInput{
		InstanceCreditSpecifications: []types.InstanceCreditSpecificationRequest{{InstanceId: &c.PhysicalID, CpuCredits: &credits}},
	})
	return cmp.Or(err, unsuccessful(out, "UnsuccessfulInstanceCreditSpecifications"))
}

// unsuccessful returns the first per-item error in the response to an EC2 batch call, or nil. The parameter "list" names the response field
// that lists the failed items.
func unsuccessful(out any, list string) error {
	failure, ok := sdk.Dig(sdk.Tree(out), list+"/0/Error").(map[string]any)
	if !ok {
		return nil
	}
	return &smithy.GenericAPIError{Code: sdk.Text(failure["Code"]), Message: sdk.Text(failure["Message"])}
}
