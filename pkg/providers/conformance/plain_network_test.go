//go:build emulators

package conformance

import (
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	apitypes "github.com/aws/aws-sdk-go-v2/service/apigatewayv2/types"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/scheduler"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

type createFunc = func(map[string]any) (string, func() error, error)

// plainNetwork creates the targets of routes and Elastic IP addresses, and the S3 objects that hold state machine definitions. These
// resources are cleaned up only if they would block a delete, because the emulator is discarded after the run.
func plainNetwork(t *testing.T, cfg aws.Config) map[string]createFunc {
	client := ec2.NewFromConfig(cfg)
	ctx := t.Context()
	left := func() error { return nil }
	text := func(properties map[string]any, name string) *string {
		v := sdk.Text(properties[name])
		return &v
	}
	return map[string]createFunc{
		"Definition": func(properties map[string]any) (string, func() error, error) {
			return definition(t, cfg, properties)
		},
		"AWS::Scheduler::ScheduleGroup": func(properties map[string]any) (string, func() error, error) {
			groups := scheduler.NewFromConfig(cfg)
			name := sdk.Text(properties["Name"])
			_, err := groups.CreateScheduleGroup(ctx, &scheduler.CreateScheduleGroupInput{Name: &name})
			return name, func() error {
				_, err := groups.DeleteScheduleGroup(t.Context(), &scheduler.DeleteScheduleGroupInput{Name: &name})
				return err
			}, err
		},
		"AWS::ApiGatewayV2::Authorizer": func(properties map[string]any) (string, func() error, error) {
			out, err := apigatewayv2.NewFromConfig(cfg).CreateAuthorizer(ctx, &apigatewayv2.CreateAuthorizerInput{
				ApiId: text(properties, "ApiId"), Name: aws.String("tokens"), AuthorizerType: apitypes.AuthorizerTypeJwt,
				IdentitySource:   []string{"$request.header.Authorization"},
				JwtConfiguration: &apitypes.JWTConfiguration{Issuer: aws.String("https://shop.example"), Audience: []string{"shop"}},
			})
			if err != nil {
				return "", nil, err
			}
			return *out.AuthorizerId, left, nil
		},
		"AWS::EC2::VPNGateway": func(map[string]any) (string, func() error, error) {
			out, err := client.CreateVpnGateway(ctx, &ec2.CreateVpnGatewayInput{Type: types.GatewayTypeIpsec1})
			if err != nil {
				return "", nil, err
			}
			return *out.VpnGateway.VpnGatewayId, left, nil
		},
		"Signal": func(properties map[string]any) (string, func() error, error) {
			return "one", left, signal(t, cfg, sdk.Text(properties["Handle"]))
		},
		"AWS::EC2::NetworkInterface": func(properties map[string]any) (string, func() error, error) {
			out, err := client.CreateNetworkInterface(ctx, &ec2.CreateNetworkInterfaceInput{SubnetId: text(properties, "SubnetId")})
			if err != nil {
				return "", nil, err
			}
			id := *out.NetworkInterface.NetworkInterfaceId
			return id, func() error {
				_, err := client.DeleteNetworkInterface(t.Context(), &ec2.DeleteNetworkInterfaceInput{NetworkInterfaceId: &id})
				return err
			}, nil
		},
		"AWS::EC2::VPCPeeringConnection": func(properties map[string]any) (string, func() error, error) {
			out, err := client.CreateVpcPeeringConnection(ctx, &ec2.CreateVpcPeeringConnectionInput{
				VpcId: text(properties, "VpcId"), PeerVpcId: text(properties, "PeerVpcId"),
			})
			if err != nil {
				return "", nil, err
			}
			return *out.VpcPeeringConnection.VpcPeeringConnectionId, left, nil
		},
		"AWS::EC2::TransitGateway": func(map[string]any) (string, func() error, error) {
			out, err := client.CreateTransitGateway(ctx, &ec2.CreateTransitGatewayInput{})
			if err != nil {
				return "", nil, err
			}
			return *out.TransitGateway.TransitGatewayId, left, nil
		},
		"AWS::EC2::EgressOnlyInternetGateway": func(properties map[string]any) (string, func() error, error) {
			out, err := client.CreateEgressOnlyInternetGateway(ctx, &ec2.CreateEgressOnlyInternetGatewayInput{VpcId: text(properties, "VpcId")})
			if err != nil {
				return "", nil, err
			}
			id := out.EgressOnlyInternetGateway.EgressOnlyInternetGatewayId
			return *id, func() error {
				_, err := client.DeleteEgressOnlyInternetGateway(ctx, &ec2.DeleteEgressOnlyInternetGatewayInput{EgressOnlyInternetGatewayId: id})
				return err
			}, nil
		},
		"AWS::EC2::PrefixList": func(map[string]any) (string, func() error, error) {
			out, err := client.CreateManagedPrefixList(ctx, &ec2.CreateManagedPrefixListInput{
				PrefixListName: aws.String("ranges"), AddressFamily: aws.String("IPv4"), MaxEntries: aws.Int32(5),
			})
			if err != nil {
				return "", nil, err
			}
			return *out.PrefixList.PrefixListId, left, nil
		},
	}
}

// definition uploads a state machine definition to a bucket.
func definition(t *testing.T, cfg aws.Config, properties map[string]any) (string, func() error, error) {
	objects := s3.NewFromConfig(cfg)
	bucket, key := sdk.Text(properties["Bucket"]), sdk.Text(properties["Key"])
	if _, err := objects.HeadBucket(t.Context(), &s3.HeadBucketInput{Bucket: &bucket}); err != nil {
		if _, err := objects.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &bucket}); err != nil {
			return "", nil, err
		}
	}
	_, err := objects.PutObject(t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: strings.NewReader(sdk.Text(properties["Text"]))})
	return key, func() error { return nil }, err
}
