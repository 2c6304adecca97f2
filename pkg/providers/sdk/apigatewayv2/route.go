package apigatewayv2

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// routeRemoved has the value to send for each property of a route when the property is removed from the template.
// https://docs.aws.amazon.com/apigatewayv2/latest/api-reference/apis-apiid-routes.html
var routeRemoved = map[string]any{
	"ApiKeyRequired": false, "AuthorizationScopes": []any{}, "AuthorizationType": "NONE", "AuthorizerId": "", "ModelSelectionExpression": "",
	"OperationName": "", "RouteResponseSelectionExpression": "", "Target": "",
}

var routeProperties = []string{
	"ApiKeyRequired", "AuthorizationScopes", "AuthorizationType", "AuthorizerId", "ModelSelectionExpression",
	"OperationName", "RequestParameters", "RouteKey", "RouteResponseSelectionExpression", "Target",
}

// maxOperationName is how long the operation name of a route may be.
// https://docs.aws.amazon.com/apigatewayv2/latest/api-reference/apis-apiid-routes.html
const maxOperationName = 64

// route returns the provider for routes. The service generates a route's ID, so the provider looks the route up by its route key, which is
// unique in an API. After a lost response, the provider must also recognize the route as the one that it created. A route has no tags, so
// the create stores a hash that identifies the Slipway operation in the route's OperationName. The template's OperationName, if any, then
// replaces the hash.
func route() sdk.Kind[*apigatewayv2.Client] {
	return sdk.Kind[*apigatewayv2.Client]{
		Type: "AWS::ApiGatewayV2::Route", Identity: sdk.ByName,
		CreateOnly: []string{"ApiId"},
		Create: func(ctx context.Context, c *call) (string, error) {
			var in apigatewayv2.CreateRouteInput
			if err := sdk.Into(c.Properties, &in, nil); err != nil {
				return "", err
			}
			in.OperationName = aws.String(c.Marked("", maxOperationName))
			out, err := c.Client.CreateRoute(ctx, &in)
			if err != nil {
				return "", taken(err)
			}
			return *out.RouteId, nil
		},
		Find: findRoute,
		Facets: []sdk.Facet[*apigatewayv2.Client]{{
			Properties: append([]string{"RequestModels"}, routeProperties...), Created: true, Defaults: routeRemoved, Put: putRoute,
		}, sdk.Whole("OperationName", 0, func(ctx context.Context, c *call) error {
			_, err := c.Client.UpdateRoute(ctx, &apigatewayv2.UpdateRouteInput{
				ApiId: apiID(c), RouteId: partID(c), OperationName: aws.String(c.Text("OperationName")),
			})
			return err
		})},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			out, err := c.Client.GetRoute(ctx, &apigatewayv2.GetRouteInput{ApiId: apiID(c), RouteId: partID(c)})
			if err != nil {
				return sdk.Live{}, err
			}
			return sdk.Live{Properties: routeModel(c, out), Attributes: map[string]any{"RouteId": *partID(c)}}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			_, err := c.Client.DeleteRoute(ctx, &apigatewayv2.DeleteRouteInput{ApiId: apiID(c), RouteId: partID(c)})
			return err
		},
	}
}

func routeModel(c *call, live any) map[string]any {
	properties := sdk.From(c.Type, live, nil)
	properties["ApiId"] = *apiID(c)
	if properties["OperationName"] = sdk.Unmarked(sdk.Text(properties["OperationName"])); properties["OperationName"] == "" {
		delete(properties, "OperationName")
	}
	for _, name := range []string{"RequestModels", "RequestParameters"} {
		if m, ok := properties[name].(map[string]any); ok {
			m = without(m)
			properties[name] = m
			if len(m) == 0 {
				delete(properties, name)
			}
		}
	}
	return properties
}

func findRoute(ctx context.Context, c *call) (sdk.Found, error) {
	in := apigatewayv2.GetRoutesInput{ApiId: apiID(c), MaxResults: aws.String("100")}
	for {
		out, err := c.Client.GetRoutes(ctx, &in)
		if err != nil {
			return sdk.Found{}, err
		}
		for _, r := range out.Items {
			if aws.ToString(r.RouteKey) == c.Text("RouteKey") {
				return sdk.Found{ID: *r.RouteId, Tags: sdk.MarkOf(aws.ToString(r.OperationName))}, nil
			}
		}
		if in.NextToken = out.NextToken; in.NextToken == nil {
			return sdk.Found{}, nil
		}
	}
}

func putRoute(ctx context.Context, c *call) error {
	for _, name := range removedKeys(c.Previous["RequestParameters"], c.Properties["RequestParameters"]) {
		_, err := c.Client.DeleteRouteRequestParameter(ctx, &apigatewayv2.DeleteRouteRequestParameterInput{ApiId: apiID(c), RouteId: partID(c), RequestParameterKey: &name})
		if err := errorKinds.Unless(err, provider.KindNotFound); err != nil {
			return err
		}
	}
	properties := changed(c, routeProperties)
	if c.Has("AuthorizerId") && c.Changed("AuthorizerId") {
		properties["AuthorizationType"] = c.Properties["AuthorizationType"] // The API requires AuthorizationType together with AuthorizerId.
	}
	// If the template omits AuthorizationType, the route keeps its current type. It then also keeps its authorizer and scopes, as in
	// CloudFormation.
	if !c.Has("AuthorizationType") && c.Text("AuthorizerId") == "" {
		delete(properties, "AuthorizerId")
		delete(properties, "AuthorizationScopes")
	}
	in := apigatewayv2.UpdateRouteInput{ApiId: apiID(c), RouteId: partID(c)}
	if err := sdk.Into(properties, &in, nil); err != nil {
		return err
	}
	if c.Changed("RequestModels") {
		// UpdateRoute merges the models, and only an empty value removes one
		// (https://github.com/go-to-k/cdkd/blob/8ee42359/src/provisioning/providers/apigatewayv2-provider.ts#L2520).
		in.RequestModels = emptied(c.Previous["RequestModels"], c.Properties["RequestModels"])
	}
	_, err := c.Client.UpdateRoute(ctx, &in)
	return err
}
