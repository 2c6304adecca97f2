// Package waitcondition provisions AWS::CloudFormation::WaitCondition and WaitConditionHandle. Only CloudFormation offers a URL that anyone
// can signal for twelve hours and that counts every signal. The provider therefore creates a small CloudFormation stack, named
// slipway-wait-…, for each WaitConditionHandle. The wait conditions that use the handle are resources of that stack.
package waitcondition

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/template/signals"
)

type (
	call   = sdk.Call[*cloudformation.Client]
	kind   = sdk.Kind[*cloudformation.Client]
	object = map[string]any
)

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("cloudformation", cloudformation.NewFromConfig, nil, waitConditionHandle(), condition())
}

const (
	stackPrefix = "slipway-wait-"
	// handleID is the logical ID of the WaitConditionHandle in its stack, and the name of the output with its URL.
	handleID = "Handle"
)

var stackName = lazy.Regexp(stackPrefix + `[0-9a-f]{32}`)

// waitConditionHandle returns the provider for wait condition handles. The physical ID is the handle's presigned URL.
func waitConditionHandle() kind {
	own := func(ctx context.Context, c *call) (*types.Stack, error) { return stackOf(ctx, c, c.PhysicalID) }
	return kind{
		Type: "AWS::CloudFormation::WaitConditionHandle", Identity: sdk.ByToken, Create: createHandle,
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			if migrated(c) {
				return sdk.Live{Properties: object{}, Attributes: c.Attributes}, nil
			}
			return sdk.Live{Properties: object{}, Attributes: object{"Id": c.PhysicalID}}, sdk.Err(own(ctx, c))
		},
		Delete: func(ctx context.Context, c *call) error {
			s, err := own(ctx, c)
			if err != nil {
				return err
			}
			if busy(s) {
				return waitToDelete(c, s)
			}
			return sdk.Err(c.Client.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: s.StackId}))
		},
		Gone: sdk.UntilNotFound(own),
	}
}

func createHandle(ctx context.Context, c *call) (string, error) {
	name := stackPrefix + c.Mark()
	switch s, err := stackOf(ctx, c, name); {
	case provider.IsNotFound(err):
		_, err = c.Client.CreateStack(ctx, &cloudformation.CreateStackInput{StackName: &name, TemplateBody: new(sdk.Text(object{
			"Description": "Receives the signals for " + c.LogicalID + " of the Slipway stack " + c.Stack,
			"Resources":   object{handleID: object{"Type": c.Type}}, "Outputs": object{handleID: object{"Value": object{"Ref": handleID}}},
		}))})
		return "", cmp.Or(sdk.Errors{}.Unless(err, provider.KindAlreadyExists), sdk.ErrWait)
	case err != nil || busy(s):
		return "", cmp.Or(err, sdk.ErrWait)
	case output(s, handleID) == nil:
		_, err = c.Client.DeleteStack(ctx, &cloudformation.DeleteStackInput{StackName: s.StackId})
		return "", cmp.Or(err, sdk.Broken("CloudFormation has not created the handle", s.StackStatusReason))
	default:
		return *output(s, handleID), nil
	}
}

// stackOf finds a stack by its name, its ID or the URL of its WaitConditionHandle. Its errors never quote the URL.
func stackOf(ctx context.Context, c *call, text string) (*types.Stack, error) {
	var in cloudformation.DescribeStacksInput
	if name := stackName().FindString(text); name != "" {
		in.StackName = &name
	}
	all, err := awscall.All(ctx, cloudformation.NewDescribeStacksPaginator(c.Client, &in), func(out *cloudformation.DescribeStacksOutput) []types.Stack { return out.Stacks })
	if err != nil && (awscall.Code(err) != "ValidationError" || !strings.Contains(err.Error(), "does not exist")) {
		return nil, err
	}
	return sdk.Sole(slices.DeleteFunc(all, func(s types.Stack) bool {
		return s.StackStatus == types.StackStatusDeleteComplete || !stackName().MatchString(*s.StackName) || in.StackName == nil && aws.ToString(output(&s, handleID)) != text
	}), "wait condition handle", "of Slipway's with this address")
}

// migrated reports whether a handle or a wait condition comes from a CloudFormation stack, and so is in none of Slipway's stacks.
func migrated(c *call) bool { return c.Attributes[signals.MigratedAttribute] != nil }

func busy(s *types.Stack) bool { return strings.HasSuffix(string(s.StackStatus), "_IN_PROGRESS") }

// waitToDelete makes a delete wait for a busy stack. An update can last for hours, for example after a killed deploy has left a wait
// condition in the stack, so the wait says how to end it.
func waitToDelete(c *call, s *types.Stack) error {
	if s.StackStatus == types.StackStatusUpdateInProgress {
		c.Waiting("the handle's CloudFormation stack is being updated, which lasts until each wait condition in it has its signals or times out. " +
			"To end that sooner, run `aws cloudformation cancel-update-stack --stack-name " + *s.StackName + " --region " + c.Region + "`")
	}
	return sdk.ErrWait
}

func output(s *types.Stack, key string) *string {
	for _, o := range s.Outputs {
		if aws.ToString(o.OutputKey) == key {
			return o.OutputValue
		}
	}
	return nil
}
