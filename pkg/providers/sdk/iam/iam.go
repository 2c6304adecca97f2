// Package iam provisions the resource types of AWS Identity and Access Management through its own API.
package iam

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/iam/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*iam.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("iam", iam.NewFromConfig, errorKinds, role(), policy(), managedPolicy(), instanceProfile(), user(), group(), accessKey(), userToGroupAddition())
}

// errorKinds classifies the service's own error codes.
// https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateRole.html#API_CreateRole_Errors
var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindConflict: "EntityTemporarilyUnmodifiable",
	provider.KindInvalid:  "PolicyNotAttachable UnmodifiableEntity",
})

// gone returns nil if err is KindNotFound, and err otherwise.
func gone(err error) error { return errorKinds.Unless(err, provider.KindNotFound) }

func tag(k, v *string) types.Tag                { return types.Tag{Key: k, Value: v} }
func pair(t types.Tag) (k, v *string)           { return t.Key, t.Value }
func tagMap(tags []types.Tag) map[string]string { return sdk.TagMap(tags, pair) }

// principals describes how to add a policy to one kind of principal (roles, users or groups) and how to remove it. It also names the
// template property that lists those principals.
type principals struct {
	property    string
	put, remove func(ctx context.Context, c *call, principal string) error
}

// on builds a function that calls an IAM operation for one principal. The principal's name goes into the input field "field". The function
// "policy" supplies the other input fields.
func on[In, Out any](operation sdk.Operation[*iam.Client, In, Out, iam.Options], field string, policy func(*call) map[string]any) func(context.Context, *call, string) error {
	return func(ctx context.Context, c *call, principal string) error {
		in := new(In)
		given := policy(c)
		given[field] = principal
		if err := sdk.Into(given, in, nil); err != nil {
			return err
		}
		_, err := operation(c.Client, ctx, in)
		return err
	}
}
