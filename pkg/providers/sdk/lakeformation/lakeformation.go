// Package lakeformation registers data locations with AWS Lake Formation.
package lakeformation

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/lakeformation"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type call = sdk.Call[*lakeformation.Client]

// Service returns the service's resource types.
func Service() sdk.Set {
	return sdk.NewService("lakeformation", lakeformation.NewFromConfig, errorKinds, location())
}

var errorKinds = sdk.Codes(map[provider.Kind]string{
	provider.KindNotFound:    "EntityNotFoundException",
	provider.KindInvalid:     "InvalidInputException",
	provider.KindUnavailable: "OperationTimeoutException",
})

var settings = []string{"HybridAccessEnabled", "RoleArn", "WithFederation"}

// location provisions a data location. The physical ID is the ARN of the S3 location.
func location() sdk.Kind[*lakeformation.Client] {
	fixed := []string{"ResourceArn", "UseServiceLinkedRole"}
	return sdk.Kind[*lakeformation.Client]{
		Type: "AWS::LakeFormation::Resource", Identity: sdk.ByName, Unmarkable: true, CreateOnly: fixed,
		Create: func(ctx context.Context, c *call) (string, error) {
			values := c.Given(append(fixed, settings...)...)
			return c.Text("ResourceArn"), sdk.Err(sdk.Submit(ctx, c.Client.RegisterResource, &lakeformation.RegisterResourceInput{}, values, nil))
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			return sdk.LikeAt(ctx, c, c.Text("ResourceArn"), read)
		},
		Facets: []sdk.Facet[*lakeformation.Client]{{Properties: settings, Created: true, Put: put}},
		Read:   read, Gone: sdk.UntilNotFound(read),
		Delete: sdk.CallByID((*lakeformation.Client).DeregisterResource, "ResourceArn"),
	}
}

// put updates the settings. It also sends the live values of the unchanged settings, because UpdateResource always requires the role.
func put(ctx context.Context, c *call) error {
	live, err := read(ctx, c)
	if err != nil {
		return err
	}
	values := c.Changes(settings...)
	for _, name := range settings {
		if values[name] == nil {
			values[name] = live.Properties[name]
		}
	}
	return sdk.Err(sdk.Submit(ctx, c.Client.UpdateResource, &lakeformation.UpdateResourceInput{ResourceArn: &c.PhysicalID}, values, nil))
}

func read(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.DescribeResource(ctx, &lakeformation.DescribeResourceInput{ResourceArn: &c.PhysicalID})
	if err != nil || out.ResourceInfo == nil {
		return sdk.Live{}, cmp.Or(err, sdk.NotFound("registered location", c.PhysicalID))
	}
	properties := sdk.From(c.Type, out.ResourceInfo, nil)
	properties["ResourceArn"] = c.PhysicalID
	properties["UseServiceLinkedRole"] = strings.Contains(aws.ToString(out.ResourceInfo.RoleArn), ":role/aws-service-role/")
	return sdk.Live{Properties: properties, Attributes: map[string]any{"Id": c.PhysicalID}}, nil
}
