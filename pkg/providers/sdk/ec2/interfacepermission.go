package ec2

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// interfacePermission lets another account attach a network interface, or associate an address with it.
func interfacePermission() sdk.Kind[*ec2.Client] {
	fixed := []string{"AwsAccountId", "NetworkInterfaceId", "Permission"}
	return sdk.Kind[*ec2.Client]{
		Type: "AWS::EC2::NetworkInterfacePermission", Identity: sdk.ByName, LookFirst: true, Unmarkable: true, CreateOnly: fixed,
		Create: func(ctx context.Context, c *call) (string, error) {
			out, err := sdk.Submit(ctx, c.Client.CreateNetworkInterfacePermission, &ec2.CreateNetworkInterfacePermissionInput{}, c.Given(fixed...), nil)
			if err != nil {
				return "", err
			}
			return sdk.Text(sdk.Dig(sdk.Tree(out), "InterfacePermission/NetworkInterfacePermissionId")), nil
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			permission, err := describeInterfacePermission(ctx, c, &ec2.DescribeNetworkInterfacePermissionsInput{Filters: []types.Filter{
				filter("network-interface-permission.network-interface-id", c.Text("NetworkInterfaceId")),
				filter("network-interface-permission.aws-account-id", c.Text("AwsAccountId")),
				filter("network-interface-permission.permission", c.Text("Permission")),
			}})
			if err != nil {
				return sdk.Found{}, err
			}
			return sdk.Found{ID: aws.ToString(permission.NetworkInterfacePermissionId), Properties: sdk.From(c.Type, permission, nil)}, nil
		},
		Stable: func(ctx context.Context, c *call) (sdk.Level, error) {
			permission, err := getInterfacePermission(ctx, c)
			// EC2 returns the state in capitals, unlike its API model.
			if err != nil || !strings.EqualFold(string(permission.PermissionState.State), "granted") {
				return sdk.NotYet, err
			}
			return sdk.Settled, nil
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			permission, err := getInterfacePermission(ctx, c)
			return sdk.View{Attributes: map[string]string{"Id": "NetworkInterfacePermissionId"}}.Of(c.Type, permission), err
		},
		// The request does not set Force, so EC2 rejects the delete while the account that was granted the permission still uses the
		// network interface.
		Delete: sdk.CallByID((*ec2.Client).DeleteNetworkInterfacePermission, "NetworkInterfacePermissionId"),
		Gone:   sdk.UntilNotFound(getInterfacePermission),
	}
}

func getInterfacePermission(ctx context.Context, c *call) (*types.NetworkInterfacePermission, error) {
	return describeInterfacePermission(ctx, c, &ec2.DescribeNetworkInterfacePermissionsInput{NetworkInterfacePermissionIds: []string{c.PhysicalID}})
}

// describeInterfacePermission returns the first permission that has not been revoked. Its PermissionState is not nil.
func describeInterfacePermission(ctx context.Context, c *call, in *ec2.DescribeNetworkInterfacePermissionsInput) (*types.NetworkInterfacePermission, error) {
	for pages := ec2.NewDescribeNetworkInterfacePermissionsPaginator(c.Client, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, err
		}
		for _, permission := range page.NetworkInterfacePermissions {
			if state := permission.PermissionState; state != nil && !strings.EqualFold(string(state.State), "revoked") {
				return &permission, nil
			}
		}
	}
	return nil, sdk.NotFound("network interface permission", c.PhysicalID)
}
