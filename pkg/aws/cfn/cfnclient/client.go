// Package cfnclient implements cfn.Service with the AWS SDK.
package cfnclient

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	sdk "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// Client calls CloudFormation in one account and region.
type Client struct {
	API     *sdk.Client
	S3      *s3.Client
	Account string
	// URL stores a template that is too large to send inline, and returns a URL from which CloudFormation can read it.
	URL func(ctx context.Context, body []byte) (string, error)
	// RetainExceptOnCreate lets a rollback delete the resources that the failed change set created, regardless of their DeletionPolicy.
	RetainExceptOnCreate bool
}

var _ cfn.Service = Client{}

// WrapError adds the name of an API action, such as "cloudformation:ExecuteChangeSet", to an error. If AWS returned an error that a retry
// can't fix, the result is a diag.Diagnostics. The result is nil if err is nil.
func WrapError(action string, err error) error {
	if err == nil {
		return nil
	}
	code := awscall.Code(err)
	if code == "" || retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err).Bool() {
		return fmt.Errorf("%s: %w", action, err)
	}
	d := diag.Diagnostic{Severity: diag.Error, Code: "aws_error", Summary: "AWS refuses " + action, Detail: err.Error()}
	if _, message, ok := strings.Cut(d.Detail, code+": "); ok {
		d.Detail = code + ": " + message
	}
	if strings.HasPrefix(code, "AccessDenied") || code == "UnauthorizedOperation" {
		d.Code = codes.AccessDenied
		d.Next = "Allow it to the stack's execution role, or with --direct to yourself."
	}
	return diag.Diagnostics{d}
}

// isValidationError reports whether err is a ValidationError whose message contains the given text. CloudFormation uses that error code
// for nearly all errors.
func isValidationError(err error, words string) bool {
	return awscall.Code(err) == "ValidationError" && strings.Contains(err.Error(), words)
}

// Stack implements cfn.Service.
func (c Client) Stack(ctx context.Context, name string) (*cfn.Stack, error) {
	out, err := c.API.DescribeStacks(ctx, &sdk.DescribeStacksInput{StackName: &name})
	if isValidationError(err, "does not exist") {
		return nil, nil
	}
	if err != nil || len(out.Stacks) == 0 || out.Stacks[0].StackStatus == types.StackStatusDeleteComplete {
		return nil, WrapError("cloudformation:DescribeStacks", err)
	}
	from := out.Stacks[0]
	s := &cfn.Stack{
		ID: aws.ToString(from.StackId), Name: aws.ToString(from.StackName), Status: string(from.StackStatus), Parent: aws.ToString(from.ParentId),
		Protected: aws.ToBool(from.EnableTerminationProtection), Topics: from.NotificationARNs, Role: aws.ToString(from.RoleARN), Reason: aws.ToString(from.StackStatusReason),
		Parameters: map[string]string{}, Resolved: map[string]string{}, Tags: map[string]string{}, Outputs: map[string]string{},
	}
	for _, p := range from.Parameters {
		s.Parameters[aws.ToString(p.ParameterKey)] = aws.ToString(p.ParameterValue)
		if p.ResolvedValue != nil {
			s.Resolved[aws.ToString(p.ParameterKey)] = *p.ResolvedValue
		}
	}
	if from.RollbackConfiguration != nil {
		for _, trigger := range from.RollbackConfiguration.RollbackTriggers {
			s.Alarms = append(s.Alarms, aws.ToString(trigger.Arn))
		}
	}
	for _, tag := range from.Tags {
		s.Tags[aws.ToString(tag.Key)] = aws.ToString(tag.Value)
	}
	for _, o := range from.Outputs {
		s.Outputs[aws.ToString(o.OutputKey)] = aws.ToString(o.OutputValue)
		if name := aws.ToString(o.ExportName); name != "" {
			s.Exports = append(s.Exports, name)
		}
	}
	return s, nil
}

// Template implements cfn.Service.
func (c Client) Template(ctx context.Context, stack string) ([]byte, error) {
	out, err := c.API.GetTemplate(ctx, &sdk.GetTemplateInput{StackName: &stack, TemplateStage: types.TemplateStageProcessed})
	if err != nil {
		return nil, WrapError("cloudformation:GetTemplate", err)
	}
	body := []byte(aws.ToString(out.TemplateBody))
	if json.Valid(body) {
		return body, nil
	}
	if body, err = template.FromYAML(body); err != nil {
		return nil, diag.From(err)
	}
	return body, nil
}

// Resources implements cfn.Service.
func (c Client) Resources(ctx context.Context, stack string) (map[string]string, error) {
	all, err := awscall.All(ctx, sdk.NewListStackResourcesPaginator(c.API, &sdk.ListStackResourcesInput{StackName: &stack}),
		func(page *sdk.ListStackResourcesOutput) []types.StackResourceSummary {
			return page.StackResourceSummaries
		})
	ids := map[string]string{}
	for _, r := range all {
		if !resourcetype.IsMetadata(aws.ToString(r.ResourceType)) && r.ResourceStatus != types.ResourceStatusDeleteComplete {
			ids[aws.ToString(r.LogicalResourceId)] = aws.ToString(r.PhysicalResourceId)
		}
	}
	return ids, WrapError("cloudformation:ListStackResources", err)
}

// Importers implements cfn.Service.
func (c Client) Importers(ctx context.Context, export string) ([]string, error) {
	all, err := awscall.All(ctx, sdk.NewListImportsPaginator(c.API, &sdk.ListImportsInput{ExportName: &export}),
		func(page *sdk.ListImportsOutput) []string { return page.Imports })
	if isValidationError(err, "is not imported") {
		return nil, nil
	}
	return all, WrapError("cloudformation:ListImports", err)
}

// StackPolicy implements cfn.Service.
func (c Client) StackPolicy(ctx context.Context, stack string) (string, error) {
	out, err := c.API.GetStackPolicy(ctx, &sdk.GetStackPolicyInput{StackName: &stack})
	if err != nil {
		return "", WrapError("cloudformation:GetStackPolicy", err)
	}
	return aws.ToString(out.StackPolicyBody), nil
}

// Owner implements cfn.Service.
func (c Client) Owner(ctx context.Context, typeName, physicalID string) (string, error) {
	out, err := c.API.DescribeStackResources(ctx, &sdk.DescribeStackResourcesInput{PhysicalResourceId: &physicalID})
	if isValidationError(err, "does not exist") {
		return "", nil
	}
	if err != nil {
		return "", WrapError("cloudformation:DescribeStackResources", err)
	}
	for _, r := range out.StackResources {
		left := r.ResourceStatus == types.ResourceStatusDeleteSkipped || r.ResourceStatus == types.ResourceStatusDeleteComplete
		if aws.ToString(r.ResourceType) == typeName && aws.ToString(r.PhysicalResourceId) == physicalID && !left {
			return aws.ToString(r.StackName), nil
		}
	}
	return "", nil
}

// Failure implements cfn.Service. It returns the first failure since the last operation began.
func (c Client) Failure(ctx context.Context, stack string) (logicalID, reason string, err error) {
	pages := sdk.NewDescribeStackEventsPaginator(c.API, &sdk.DescribeStackEventsInput{StackName: &stack})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return "", "", WrapError("cloudformation:DescribeStackEvents", err)
		}
		for _, e := range page.StackEvents { // CloudFormation returns the newest event first.
			message := aws.ToString(e.ResourceStatusReason)
			own := aws.ToString(e.PhysicalResourceId) == aws.ToString(e.StackId)
			switch {
			case own && message == "User Initiated" && e.ResourceStatus == types.ResourceStatusDeleteInProgress && reason == "":
				// The delete has not failed, so the caller asks about the operation before it.
			case own && message == "User Initiated":
				return logicalID, reason, nil
			case own && reason == "":
				reason = message
			case !own && strings.HasSuffix(string(e.ResourceStatus), "_FAILED"):
				logicalID = aws.ToString(e.LogicalResourceId)
				reason = message
			}
		}
	}
	return logicalID, reason, nil
}
