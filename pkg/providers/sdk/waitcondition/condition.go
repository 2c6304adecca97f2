package waitcondition

import (
	"cmp"
	"context"
	"path"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// condition provisions a wait condition. Slipway creates it in a helper CloudFormation stack that belongs to the condition's
// WaitConditionHandle. The physical ID is "stackId/name", with the ID of that stack. The provider waits even with --no-wait, because
// waiting is the purpose of this resource.
func condition() kind {
	return kind{
		Type: "AWS::CloudFormation::WaitCondition", Identity: sdk.ByToken, CreateOnly: []string{"Count", "Handle", "Timeout"}, Deadline: 13 * time.Hour,
		Create: createCondition,
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			if migrated(c) {
				return sdk.Live{Properties: object{}, Attributes: c.Attributes}, nil
			}
			s, err := conditionStack(ctx, c)
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.Live{Properties: object{}, Attributes: object{"Id": c.PhysicalID, "Data": *output(s, path.Base(c.PhysicalID))}}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			s, err := conditionStack(ctx, c)
			if err != nil {
				return err
			}
			if busy(s) {
				return waitToDelete(c, s)
			}
			return updateHandleStack(ctx, c, s, func(resources, outputs object) {
				delete(resources, path.Base(c.PhysicalID))
				delete(outputs, path.Base(c.PhysicalID))
			})
		},
	}
}

// conditionStack returns the helper CloudFormation stack in which Slipway has created the wait condition.
func conditionStack(ctx context.Context, c *call) (*types.Stack, error) {
	s, err := stackOf(ctx, c, c.PhysicalID)
	if err == nil && output(s, path.Base(c.PhysicalID)) == nil {
		err = sdk.NotFound("wait condition", c.PhysicalID)
	}
	return s, err
}

func createCondition(ctx context.Context, c *call) (string, error) {
	if !c.Has("Handle") || !c.Has("Timeout") {
		return "", sdk.Invalid("a wait condition needs Handle and Timeout")
	}
	s, err := stackOf(ctx, c, c.Text("Handle"))
	name := "Wait" + c.Mark()
	switch {
	case err != nil:
		return "", err
	case c.Stop && s.StackStatus == types.StackStatusUpdateInProgress && output(s, name) == nil:
		return "", stopCondition(ctx, c, s, name)
	case busy(s):
		c.Waiting("the wait condition has not received its signals")
		return "", sdk.ErrWait
	case output(s, name) != nil:
		return *s.StackId + "/" + name, nil
	case c.Stop && c.Noted("sent") == "":
		return "", provider.StoppedBeforeSignals("")
	}
	if strings.Contains(string(s.StackStatus), "ROLLBACK") {
		out, err := c.Client.DescribeStackEvents(ctx, &cloudformation.DescribeStackEventsInput{StackName: s.StackId})
		if err != nil {
			return "", err
		}
		for _, e := range out.StackEvents {
			if aws.ToString(e.LogicalResourceId) == name && strings.HasSuffix(string(e.ResourceStatus), "_FAILED") {
				return "", sdk.Broken("the wait condition has failed", e.ResourceStatusReason)
			}
		}
	}
	if c.Noted("sent") != "" {
		if c.Since("idle") < time.Minute {
			return "", sdk.ErrWait
		}
		return "", sdk.Broken("CloudFormation has not created the wait condition", s.StackStatusReason)
	}
	return "", updateHandleStack(ctx, c, s, func(resources, outputs object) {
		resources[name] = object{"Type": c.Type, "Properties": sdk.Filled(c.Given("Count", "Timeout"), object{"Handle": object{"Ref": handleID}})}
		outputs[name] = object{"Value": object{"Fn::GetAtt": []any{name, "Data"}}}
	})
}

// stopCondition fails the wait for a condition's signals. It cancels the helper stack's update if that is the one that adds the condition.
// Otherwise the handle could neither be deleted nor get another condition before the timeout.
func stopCondition(ctx context.Context, c *call, s *types.Stack, name string) error {
	if c.Noted("sent") == "" { // A crash may have lost that note.
		out, err := c.Client.GetTemplate(ctx, &cloudformation.GetTemplateInput{StackName: s.StackId})
		if err != nil || !strings.Contains(aws.ToString(out.TemplateBody), name) {
			return cmp.Or(err, provider.StoppedBeforeSignals(""))
		}
	}

	_, err := c.Client.CancelUpdateStack(ctx, &cloudformation.CancelUpdateStackInput{StackName: s.StackId})
	switch {
	case provider.IsAccessDenied(sdk.Errors{}.Of(err)):
		c.Waiting(provider.StopDenied("the wait for signals", "cloudformation:CancelUpdateStack"))
		return sdk.ErrWait
	case awscall.Code(err) == "ValidationError":
		return sdk.ErrWait // The update has just ended.
	}
	return cmp.Or(err, provider.StoppedBeforeSignals(""))
}

// updateHandleStack starts an update of the helper CloudFormation stack that holds a WaitConditionHandle. change edits the stack's
// template. Unless the request fails, the result is sdk.ErrWait, which makes the caller poll again.
func updateHandleStack(ctx context.Context, c *call, s *types.Stack, change func(resources, outputs object)) error {
	out, err := c.Client.GetTemplate(ctx, &cloudformation.GetTemplateInput{StackName: s.StackId})
	if err != nil {
		return err
	}
	template := sdk.Filled(sdk.ParseDocument(out.TemplateBody), nil)
	resources := sdk.Filled(template["Resources"], nil)
	outputs := sdk.Filled(template["Outputs"], nil)
	change(resources, outputs)
	template["Resources"] = resources
	template["Outputs"] = outputs
	switch _, err = c.Client.UpdateStack(ctx, &cloudformation.UpdateStackInput{StackName: s.StackId, TemplateBody: new(sdk.Text(template))}); {
	// "No updates" means that an earlier call has already made this update.
	case err == nil, strings.Contains(err.Error(), "No updates are to be performed"):
		c.Note("sent", "yes")
	// Return any error except "_IN_PROGRESS state". That error means that the stack may be busy with another wait condition, so the update
	// is retried.
	case !strings.Contains(err.Error(), "_IN_PROGRESS state"):
		return err
	}
	return sdk.ErrWait
}
