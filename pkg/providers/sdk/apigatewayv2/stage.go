package apigatewayv2

import (
	"context"
	"maps"

	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

var stageProperties = []string{"AutoDeploy", "ClientCertificateId", "DefaultRouteSettings", "DeploymentId", "Description", "StageVariables"}

// stage returns the provider for stages. The physical ID is the stage's name.
func stage() sdk.Kind[*apigatewayv2.Client] {
	return sdk.Kind[*apigatewayv2.Client]{
		Type: "AWS::ApiGatewayV2::Stage", Identity: sdk.ByName,
		CreateOnly: []string{"ApiId", "StageName"},
		Create: func(ctx context.Context, c *call) (string, error) {
			in := apigatewayv2.CreateStageInput{Tags: c.Tags()}
			names := append([]string{"ApiId", "StageName", "AccessLogSettings", "RouteSettings"}, stageProperties...)
			if err := sdk.Into(c.Properties, &in, nil, names...); err != nil {
				return "", err
			}
			_, err := c.Client.CreateStage(ctx, &in)
			return c.Text("StageName"), taken(err)
		},
		Find: func(ctx context.Context, c *call) (sdk.Found, error) {
			name := c.Text("StageName")
			out, err := c.Client.GetStage(ctx, &apigatewayv2.GetStageInput{ApiId: apiID(c), StageName: &name})
			if err != nil {
				return sdk.Found{}, err
			}
			found := sdk.Found{ID: name, Tags: map[string]string{}}
			maps.Copy(found.Tags, out.Tags)
			return found, nil
		},
		Facets: []sdk.Facet[*apigatewayv2.Client]{
			{
				Properties: stageProperties, Created: true, Put: putStage,
				Defaults: map[string]any{"AutoDeploy": false, "ClientCertificateId": "", "DefaultRouteSettings": map[string]any{}, "Description": "", "StageVariables": map[string]any{}},
			},
			{Properties: []string{"AccessLogSettings"}, Created: true, Put: putAccessLog},
			{Properties: []string{"RouteSettings"}, Created: true, Put: putRouteSettings},
			sdk.TagsBy((*apigatewayv2.Client).TagResource, (*apigatewayv2.Client).UntagResource, "ResourceArn", stageARN),
		},
		Unhandled: map[string]string{"AccessPolicyId": "the service does not support it"},
		Read:      readStage,
		Delete: func(ctx context.Context, c *call) error {
			_, err := c.Client.DeleteStage(ctx, &apigatewayv2.DeleteStageInput{ApiId: apiID(c), StageName: partID(c)})
			return err
		},
	}
}

func stageARN(c *call) *string { return arn(c, "/apis/"+*apiID(c)+"/stages/"+*partID(c)) }

func putStage(ctx context.Context, c *call) error {
	in := apigatewayv2.UpdateStageInput{ApiId: apiID(c), StageName: partID(c)}
	properties := changed(c, stageProperties)
	delete(properties, "StageVariables")
	if err := sdk.Into(properties, &in, nil); err != nil {
		return err
	}
	if c.Changed("StageVariables") {
		in.StageVariables = emptied(c.Previous["StageVariables"], c.Properties["StageVariables"])
	}
	_, err := c.Client.UpdateStage(ctx, &in)
	return err
}

func putAccessLog(ctx context.Context, c *call) error {
	if !c.Has("AccessLogSettings") {
		_, err := c.Client.DeleteAccessLogSettings(ctx, &apigatewayv2.DeleteAccessLogSettingsInput{ApiId: apiID(c), StageName: partID(c)})
		if errorKinds.IsKind(err, provider.KindNotFound) { // NotFound may refer to the log settings or to the stage, so check that the stage exists.
			_, err = c.Client.GetStage(ctx, &apigatewayv2.GetStageInput{ApiId: apiID(c), StageName: partID(c)})
		}
		return err
	}
	in := apigatewayv2.UpdateStageInput{ApiId: apiID(c), StageName: partID(c)}
	if err := sdk.Into(c.Properties, &in, nil, "AccessLogSettings"); err != nil {
		return err
	}
	_, err := c.Client.UpdateStage(ctx, &in)
	return err
}

func putRouteSettings(ctx context.Context, c *call) error {
	for _, key := range removedKeys(c.Previous["RouteSettings"], c.Properties["RouteSettings"]) {
		_, err := c.Client.DeleteRouteSettings(ctx, &apigatewayv2.DeleteRouteSettingsInput{ApiId: apiID(c), StageName: partID(c), RouteKey: &key})
		if err := errorKinds.Unless(err, provider.KindNotFound); err != nil {
			return err
		}
	}
	if !c.Has("RouteSettings") {
		return nil
	}
	in := apigatewayv2.UpdateStageInput{ApiId: apiID(c), StageName: partID(c)}
	if err := sdk.Into(c.Properties, &in, nil, "RouteSettings"); err != nil {
		return err
	}

	// UpdateStage keeps a field that it is not sent, and this one logs the bodies of requests.
	previous, _ := c.Previous["RouteSettings"].(map[string]any)
	for key, settings := range in.RouteSettings {
		if settings.DataTraceEnabled == nil && sdk.Text(sdk.Dig(previous[key], "DataTraceEnabled")) == "true" {
			settings.DataTraceEnabled = new(false)
			in.RouteSettings[key] = settings
		}
	}
	_, err := c.Client.UpdateStage(ctx, &in)
	return err
}

func readStage(ctx context.Context, c *call) (sdk.Live, error) {
	out, err := c.Client.GetStage(ctx, &apigatewayv2.GetStageInput{ApiId: apiID(c), StageName: partID(c)})
	if err != nil {
		return sdk.Live{}, err
	}
	properties := sdk.From(c.Type, out, nil)
	properties["ApiId"] = *apiID(c)
	if c.Known("DeploymentId") == nil {
		// The template sets no DeploymentId, so the live value came from an automatic deployment or from another resource.
		delete(properties, "DeploymentId")
	}
	for _, name := range []string{"RouteSettings", "StageVariables"} {
		if m, ok := properties[name].(map[string]any); ok {
			if properties[name] = without(m); len(properties[name].(map[string]any)) == 0 {
				delete(properties, name)
			}
		}
	}
	return sdk.Live{Properties: properties, Attributes: map[string]any{}}, nil
}

// without returns a copy of m without nil values and empty strings, at any depth.
func without(m map[string]any) map[string]any {
	out := map[string]any{}
	for name, v := range m {
		if inner, ok := v.(map[string]any); ok {
			v = without(inner)
		}
		if v != nil && v != "" {
			out[name] = v
		}
	}
	return out
}
