package apigatewayv2

import (
	"context"
	"maps"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// apiDefaults has the value to send for each property of an API when the property is removed from the template.
// https://docs.aws.amazon.com/apigatewayv2/latest/api-reference/apis.html
var apiDefaults = map[string]any{
	"ApiKeySelectionExpression": "$request.header.x-api-key", "Description": "", "DisableExecuteApiEndpoint": false, "DisableSchemaValidation": false,
	"IpAddressType": "ipv4", "RouteSelectionExpression": "$request.method $request.path", "Version": "",
}

var apiProperties = []string{
	"ApiKeySelectionExpression", "Description", "DisableExecuteApiEndpoint", "DisableSchemaValidation",
	"IpAddressType", "Name", "RouteSelectionExpression", "Version",
}

func api() sdk.Kind[*apigatewayv2.Client] {
	document := "an API from an OpenAPI document"
	quick := "a part of quick create"
	return sdk.Kind[*apigatewayv2.Client]{
		Type: "AWS::ApiGatewayV2::Api", Identity: sdk.ByMark,
		CreateOnly: []string{"ProtocolType"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := apigatewayv2.CreateApiInput{Tags: c.Tags()}
			if err := sdk.Into(c.Properties, &in, nil, append([]string{"CorsConfiguration", "ProtocolType"}, apiProperties...)...); err != nil {
				return "", err
			}
			out, err := c.Client.CreateApi(ctx, &in)
			if err != nil {
				return "", err
			}
			return *out.ApiId, nil
		},
		Find: findAPI,
		Facets: []sdk.Facet[*apigatewayv2.Client]{
			{
				Properties: apiProperties, Created: true, Defaults: apiDefaults,
				Put: func(ctx context.Context, c *call) error {
					in := apigatewayv2.UpdateApiInput{ApiId: &c.PhysicalID}
					if err := sdk.Into(changed(c, apiProperties), &in, nil); err != nil {
						return err
					}
					_, err := c.Client.UpdateApi(ctx, &in)
					return err
				},
			},
			{Properties: []string{"CorsConfiguration"}, Created: true, Put: putCors},
			sdk.TagsBy((*apigatewayv2.Client).TagResource, (*apigatewayv2.Client).UntagResource, "ResourceArn", apiARN),
		},
		Unhandled: map[string]string{
			"BasePath": document, "Body": document, "BodyS3Location": document, "FailOnWarnings": document,
			"CredentialsArn": quick, "RouteKey": quick, "Target": quick,
		},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			out, err := c.Client.GetApi(ctx, &apigatewayv2.GetApiInput{ApiId: &c.PhysicalID})
			if err != nil {
				return sdk.Live{}, err
			}
			properties := sdk.From(c.Type, out, nil)
			return sdk.Live{Properties: properties, Attributes: map[string]any{
				"ApiId": c.PhysicalID, "ApiEndpoint": aws.ToString(out.ApiEndpoint),
				"ExecuteApiArn": "arn:" + sdk.Partition(c.Region) + ":execute-api:" + c.Region + ":" + c.Account + ":" + c.PhysicalID,
			}}, nil
		},
		Delete: sdk.CallByID((*apigatewayv2.Client).DeleteApi, "ApiId"),
	}
}

func apiARN(c *call) *string { return arn(c, "/apis/"+c.PhysicalID) }

// arn returns the ARN that the tagging calls require.
// https://docs.aws.amazon.com/apigateway/latest/developerguide/arn-format-reference.html
func arn(c *call, path string) *string {
	return aws.String("arn:" + sdk.Partition(c.Region) + ":apigateway:" + c.Region + "::" + path)
}

func findAPI(ctx context.Context, c *call) (sdk.Found, error) {
	in := apigatewayv2.GetApisInput{MaxResults: aws.String("100")}
	for {
		out, err := c.Client.GetApis(ctx, &in)
		if err != nil {
			return sdk.Found{}, err
		}
		for _, a := range out.Items {
			if a.Tags[sdk.MarkKey] == c.Mark() {
				return sdk.Found{ID: *a.ApiId}, nil
			}
		}
		if in.NextToken = out.NextToken; in.NextToken == nil {
			return sdk.Found{}, nil
		}
	}
}

// corsResets returns the values that clear the lists and the permission that the previous CORS configuration had. UpdateApi keeps a field
// that it is not sent, so a removed origin would stay allowed.
func corsResets(c *call) map[string]any {
	resets := map[string]any{"AllowCredentials": false, "AllowHeaders": []any{}, "AllowMethods": []any{}, "AllowOrigins": []any{}, "ExposeHeaders": []any{}}
	maps.DeleteFunc(resets, func(name string, _ any) bool { return sdk.Dig(c.Previous, "CorsConfiguration/"+name) == nil })
	return resets
}

func putCors(ctx context.Context, c *call) error {
	if !c.Has("CorsConfiguration") {
		_, err := c.Client.DeleteCorsConfiguration(ctx, &apigatewayv2.DeleteCorsConfigurationInput{ApiId: &c.PhysicalID})
		if errorKinds.IsKind(err, provider.KindNotFound) { // NotFound may refer to the CORS configuration or to the API, so check that the API exists.
			_, err = c.Client.GetApi(ctx, &apigatewayv2.GetApiInput{ApiId: &c.PhysicalID})
		}
		return err
	}
	in := apigatewayv2.UpdateApiInput{ApiId: &c.PhysicalID}
	cors := sdk.Filled(c.Properties["CorsConfiguration"], corsResets(c))
	if err := sdk.Into(map[string]any{"CorsConfiguration": cors}, &in, nil, "CorsConfiguration"); err != nil {
		return err
	}
	_, err := c.Client.UpdateApi(ctx, &in)
	return err
}
