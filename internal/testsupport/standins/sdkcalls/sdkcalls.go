// Package sdkcalls fakes the AWS operations that the SDK providers need but that neither of the tests' two AWS emulators implements. It
// runs as AWS SDK middleware, so it needs no server.
package sdkcalls

import (
	"context"
	"fmt"

	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/smithy-go/middleware"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// Count returns the number of resources that exist.
func (s *StandIn) Count() int { return len(s.all) }

// NeededID returns a made-up physical ID for a resource that the resource under test depends on. If a provider parses the IDs of the given
// resource type, the ID has the same format as on AWS.
func (s *StandIn) NeededID(typeName string) string {
	switch typeName {
	case "AWS::EC2::VPCEndpoint":
		return s.id("vpce-")
	case "AWS::ApplicationAutoScaling::ScalableTarget":
		return s.id("table/") + "|dynamodb:table:ReadCapacityUnits|dynamodb"
	}
	return s.id("need-")
}

// Intercept responds to each call in place of the transport, after the SDK has validated, serialized and signed its input.
func (s *StandIn) Intercept(stack *middleware.Stack) error {
	var input any
	keep := middleware.InitializeMiddlewareFunc("KeepInput",
		func(ctx context.Context, in middleware.InitializeInput, next middleware.InitializeHandler) (middleware.InitializeOutput, middleware.Metadata, error) {
			input = in.Parameters
			return next.HandleInitialize(ctx, in)
		})
	answer := middleware.DeserializeMiddlewareFunc("StandIn",
		func(ctx context.Context, _ middleware.DeserializeInput, _ middleware.DeserializeHandler) (middleware.DeserializeOutput, middleware.Metadata, error) {
			if in, untyped := input.(doc); untyped {
				serve := s.scalingPolicies
				if awsmiddleware.GetServiceID(ctx) == "Glue" {
					serve = s.glueJobs
				}
				out, err := serve(awsmiddleware.GetOperationName(ctx), sdk.Tree(in))
				return middleware.DeserializeOutput{Result: out}, middleware.Metadata{}, err
			}
			for _, service := range []func(any, doc) (any, error){
				s.clientVPN, s.interfacePermissions, s.anomalyDetectors, s.dms, s.dax, s.elasticsearch, s.fsx, s.lakeFormation, s.routes, s.logGroups,
				s.originAccessIdentities,
			} {
				if out, err := service(input, sdk.Filled(sdk.Tree(input), nil)); out != nil || err != nil {
					return middleware.DeserializeOutput{Result: out}, middleware.Metadata{}, err
				}
			}
			panic(fmt.Sprintf("the stand-in does not have %T", input))
		})
	if err := stack.Initialize.Add(keep, middleware.After); err != nil {
		return err
	}
	return stack.Deserialize.Add(answer, middleware.Before)
}
