package onboarding

import (
	"context"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff/backofftest"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// findNoRole responds in place of IAM. It creates a role, and then does not find it.
func findNoRole(_ context.Context, in middleware.InitializeInput, _ middleware.InitializeHandler) (out middleware.InitializeOutput, _ middleware.Metadata, err error) {
	if _, creates := in.Parameters.(*iam.CreateRoleInput); creates {
		out.Result = &iam.CreateRoleOutput{}
	} else {
		err = &smithy.GenericAPIError{Code: "NoSuchEntity", Message: "not yet"}
	}
	return out, middleware.Metadata{}, err
}

func TestThePausesWhileANewRoleIsNotFound(t *testing.T) {
	want := backofftest.Want{Pauses: "1s 2s 4s 8s 16s", Exhausted: "NoSuchEntity: not yet", Cancelled: "context canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		client := iam.New(iam.Options{APIOptions: []func(*middleware.Stack) error{func(stack *middleware.Stack) error {
			return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("respond", findNoRole), middleware.Before)
		}}})
		role := &Role{Policies: []string{"arn:aws:iam::aws:policy/ReadOnlyAccess"}}
		return roleClient{Client: client, clock: clk, partition: "aws", name: "new"}.create(ctx, "new", "", iampolicy.Document{}, role)
	})
}

func TestThePausesWhileANewPrincipalIsNotKnown(t *testing.T) {
	reject := func(context.Context, middleware.InitializeInput, middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
		return middleware.InitializeOutput{}, middleware.Metadata{}, &smithy.GenericAPIError{Code: "MalformedPolicyDocument", Message: "Invalid principal in policy"}
	}
	want := backofftest.Want{Pauses: "1s 2s 4s 8s 16s", Exhausted: "Invalid principal in policy", Cancelled: "context canceled"}
	backofftest.Check(t, want, func(ctx context.Context, clk clock.Clock) error {
		client := iam.New(iam.Options{APIOptions: []func(*middleware.Stack) error{func(stack *middleware.Stack) error {
			return stack.Initialize.Add(middleware.InitializeMiddlewareFunc("respond", reject), middleware.Before)
		}}})
		return roleClient{Client: client, clock: clk, partition: "aws", name: "new"}.create(ctx, "new", "", iampolicy.Document{}, &Role{})
	})
}
