package cfnclient

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// maxInlineTemplate is the size in bytes of the largest template that a request can carry inline
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/APIReference/API_CreateChangeSet.html).
const maxInlineTemplate = 51_200

// Propose implements cfn.Service.
func (c Client) Propose(ctx context.Context, name string, change cfn.Change) (string, error) {
	in := &sdk.CreateChangeSetInput{
		StackName: &change.Stack, ChangeSetName: &name, ChangeSetType: types.ChangeSetTypeUpdate, TemplateBody: aws.String(string(change.Template)),
		Capabilities: types.Capability("").Values(),
	}
	if len(change.Template) > maxInlineTemplate && c.URL != nil {
		url, err := c.URL(ctx, change.Template)
		if err != nil {
			return "", err
		}
		in.TemplateBody = nil
		in.TemplateURL = &url
	}
	if change.New {
		in.ChangeSetType = types.ChangeSetTypeCreate
	}
	for _, r := range change.Imports {
		in.ChangeSetType = types.ChangeSetTypeImport
		in.ResourcesToImport = append(in.ResourcesToImport, types.ResourceToImport{LogicalResourceId: &r.LogicalID, ResourceType: &r.Type, ResourceIdentifier: r.Identifier})
	}
	for _, key := range slices.Sorted(maps.Keys(change.Parameters)) {
		in.Parameters = append(in.Parameters, types.Parameter{ParameterKey: &key, ParameterValue: aws.String(change.Parameters[key])})
	}
	for _, key := range change.Kept {
		in.Parameters = append(in.Parameters, types.Parameter{ParameterKey: &key, UsePreviousValue: aws.Bool(true)})
	}
	for _, key := range slices.Sorted(maps.Keys(change.Tags)) {
		in.Tags = append(in.Tags, types.Tag{Key: &key, Value: aws.String(change.Tags[key])})
	}
	in.NotificationARNs = append(in.NotificationARNs, change.Topics...)
	out, err := c.API.CreateChangeSet(ctx, in)
	if awscall.Code(err) == "AlreadyExistsException" {
		if made, err := c.API.DescribeChangeSet(ctx, &sdk.DescribeChangeSetInput{StackName: &change.Stack, ChangeSetName: &name}); err == nil {
			return aws.ToString(made.ChangeSetId), nil
		}
	}
	if err != nil {
		return "", WrapError("cloudformation:CreateChangeSet", err)
	}
	return aws.ToString(out.Id), nil
}

// Proposal implements cfn.Service.
func (c Client) Proposal(ctx context.Context, id string) (cfn.Proposal, error) {
	var p cfn.Proposal
	changes, err := awscall.All(ctx, sdk.NewDescribeChangeSetPaginator(c.API, &sdk.DescribeChangeSetInput{ChangeSetName: &id}),
		func(page *sdk.DescribeChangeSetOutput) []types.Change {
			p.Status, p.Execution, p.Reason = string(page.Status), string(page.ExecutionStatus), aws.ToString(page.StatusReason)
			return page.Changes
		})
	if awscall.Code(err) == "ChangeSetNotFound" {
		return cfn.Proposal{}, nil
	}
	if strings.Contains(p.Reason, "AWS::EarlyValidation") {
		p.Reason += c.validationErrors(ctx, id)
	}
	for _, change := range changes {
		r := change.ResourceChange
		if r == nil || resourcetype.IsMetadata(aws.ToString(r.ResourceType)) {
			continue
		}
		if r.Action == types.ChangeActionRemove || r.Replacement == types.ReplacementTrue {
			p.Lost = append(p.Lost, aws.ToString(r.LogicalResourceId))
		}
		if slices.ContainsFunc(r.Details, edits) {
			p.Edited = append(p.Edited, aws.ToString(r.LogicalResourceId))
		}
	}
	return p, WrapError("cloudformation:DescribeChangeSet", err)
}

func edits(d types.ResourceChangeDetail) bool {
	return d.Target != nil && d.Target.Attribute == types.ResourceAttributeProperties &&
		d.ChangeSource == types.ChangeSourceDirectModification && d.Evaluation == types.EvaluationTypeStatic
}

// Execute implements cfn.Service.
func (c Client) Execute(ctx context.Context, id string) error {
	in := &sdk.ExecuteChangeSetInput{ChangeSetName: &id}
	if c.RetainExceptOnCreate {
		in.RetainExceptOnCreate = aws.Bool(true)
	}
	_, err := c.API.ExecuteChangeSet(ctx, in)
	if awscall.Code(err) == "InvalidChangeSetStatus" {
		// The change set may already have been executed by an earlier request whose response was lost. If the error has another cause, the
		// next poll of the change set reports it.
		return nil
	}
	return WrapError("cloudformation:ExecuteChangeSet", err)
}

// Delete implements cfn.Service.
func (c Client) Delete(ctx context.Context, stack string) error {
	_, err := c.API.DeleteStack(ctx, &sdk.DeleteStackInput{StackName: &stack})
	return WrapError("cloudformation:DeleteStack", err)
}

// Protect implements cfn.Service.
func (c Client) Protect(ctx context.Context, stack string) error {
	_, err := c.API.UpdateTerminationProtection(ctx, &sdk.UpdateTerminationProtectionInput{StackName: &stack, EnableTerminationProtection: aws.Bool(true)})
	return WrapError("cloudformation:UpdateTerminationProtection", err)
}

// ForbidReplacement sets a stack policy that allows only updates in place
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/protect-stack-resources.html).
func (c Client) ForbidReplacement(ctx context.Context, stack string) error {
	const policy = `{"Statement": [
		{"Effect": "Allow", "Action": "Update:*", "Principal": "*", "Resource": "*"},
		{"Effect": "Deny", "Action": ["Update:Replace", "Update:Delete"], "Principal": "*", "Resource": "*"}]}`
	_, err := c.API.SetStackPolicy(ctx, &sdk.SetStackPolicyInput{StackName: &stack, StackPolicyBody: aws.String(policy)})
	return WrapError("cloudformation:SetStackPolicy", err)
}

// Publish implements cfn.Service.
func (c Client) Publish(ctx context.Context, bucket, key string, body []byte) error {
	_, err := c.S3.PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(body), ExpectedBucketOwner: &c.Account})
	return WrapError("s3:PutObject in "+bucket, err)
}

// validationErrors returns the details of a change set's early validation, of which its status names only the hook.
func (c Client) validationErrors(ctx context.Context, changeSet string) string {
	out, err := c.API.DescribeEvents(ctx, &sdk.DescribeEventsInput{ChangeSetName: &changeSet, Filters: &types.EventFilter{FailedEvents: new(true)}})
	if err != nil {
		return " The details need cloudformation:DescribeEvents: " + err.Error()
	}
	var details strings.Builder
	for _, e := range out.OperationEvents {
		if e.ValidationStatusReason != nil {
			details.WriteString(" " + aws.ToString(e.ValidationPath) + ": " + *e.ValidationStatusReason)
		}
	}
	return details.String()
}
