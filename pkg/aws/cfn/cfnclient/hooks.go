package cfnclient

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

// Hooks implements cfn.HookReader. A Hook whose configuration can't be read counts as active.
func (c Client) Hooks(ctx context.Context) ([]string, error) {
	// The visibility PRIVATE includes the public Hooks that the account has activated.
	in := &sdk.ListTypesInput{Type: types.RegistryTypeHook, Visibility: types.VisibilityPrivate}
	all, err := awscall.All(ctx, sdk.NewListTypesPaginator(c.API, in), func(page *sdk.ListTypesOutput) []types.TypeSummary { return page.TypeSummaries })
	if awscall.Code(err) == "InvalidAction" {
		return nil, nil // An emulator without a registry has no Hooks.
	}
	if err != nil {
		return nil, WrapError("cloudformation:ListTypes", err)
	}
	var names []string
	for _, hook := range all {
		out, err := c.API.BatchDescribeTypeConfigurations(ctx, &sdk.BatchDescribeTypeConfigurationsInput{
			TypeConfigurationIdentifiers: []types.TypeConfigurationIdentifier{{TypeArn: hook.TypeArn}},
		})
		if err != nil || len(out.TypeConfigurations) == 0 || checksStacks(aws.ToString(out.TypeConfigurations[0].Configuration)) {
			names = append(names, aws.ToString(hook.TypeName))
		}
	}
	return collections.SortUnique(names), nil
}

// checksStacks is false if a Hook's configuration turns it off, or limits it to Cloud Control
// (https://docs.aws.amazon.com/cloudformation-cli/latest/hooks-userguide/hook-configuration-schema.html).
func checksStacks(configuration string) bool {
	var document struct {
		CloudFormationConfiguration struct {
			HookConfiguration struct {
				HookInvocationStatus string
				// TargetStacks is the earlier form of HookInvocationStatus.
				TargetStacks     string
				TargetOperations []string
			}
		}
	}
	if json.Unmarshal([]byte(configuration), &document) != nil {
		return true
	}
	hook := document.CloudFormationConfiguration.HookConfiguration
	return hook.HookInvocationStatus != "DISABLED" && hook.TargetStacks != "NONE" && !slices.Equal(hook.TargetOperations, []string{"CLOUD_CONTROL"})
}
