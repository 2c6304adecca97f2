package apigatewayv2

import (
	"context"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2"
	"github.com/aws/aws-sdk-go-v2/service/apigatewayv2/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// integrationDefaults has the value to send for each property of an integration when the property is removed from the template.
// https://docs.aws.amazon.com/apigatewayv2/latest/api-reference/apis-apiid-integrations.html
var integrationDefaults = map[string]any{
	"ConnectionId": "", "ConnectionType": "INTERNET", "CredentialsArn": "", "Description": "", "IntegrationMethod": "",
	"IntegrationUri": "", "PassthroughBehavior": "WHEN_NO_MATCH", "PayloadFormatVersion": "1.0", "TemplateSelectionExpression": "",
	"TlsConfig": map[string]any{"ServerNameToVerify": ""},
}

// integrationMaps lists the integration properties whose values are maps. integrationProperties lists the other properties.
var integrationMaps = []string{"RequestParameters", "RequestTemplates", "ResponseParameters"}

var integrationProperties = []string{
	"ConnectionId", "ConnectionType", "ContentHandlingStrategy", "CredentialsArn", "Description", "IntegrationMethod", "IntegrationSubtype", "IntegrationType",
	"IntegrationUri", "PassthroughBehavior", "PayloadFormatVersion", "TemplateSelectionExpression", "TimeoutInMillis", "TlsConfig",
}

// integration returns the provider for integrations. After a lost response, the provider must recognize the integration that it created. It
// therefore appends a hash that identifies the Slipway operation to the Description. Nothing else would identify the integration: the
// service generates the ID, allows duplicates, and does not support tags on integrations. Updating the Description removes the hash.
func integration() sdk.Kind[*apigatewayv2.Client] {
	return sdk.Kind[*apigatewayv2.Client]{
		Type: "AWS::ApiGatewayV2::Integration", Identity: sdk.ByMark,
		CreateOnly: []string{"ApiId"},
		Create: func(ctx context.Context, c *call) (string, error) {
			var in apigatewayv2.CreateIntegrationInput
			names := append([]string{"ApiId", "RequestParameters", "RequestTemplates"}, integrationProperties...)
			if err := sdk.Into(c.Properties, &in, nil, names...); err != nil {
				return "", err
			}
			in.Description = aws.String(c.Marked(c.Text("Description"), maxDescription))
			var err error
			if in.ResponseParameters, err = responseParameters(c.Properties["ResponseParameters"]); err != nil {
				return "", err
			}
			out, err := c.Client.CreateIntegration(ctx, &in)
			if err != nil {
				return "", err
			}
			return *out.IntegrationId, nil
		},
		Find: findIntegration,
		Facets: []sdk.Facet[*apigatewayv2.Client]{{
			Properties: append(append([]string{}, integrationProperties...), integrationMaps...), Created: true,
			Defaults: integrationDefaults, Put: putIntegration,
		}, sdk.Whole("Description", maxDescription, func(ctx context.Context, c *call) error {
			in := integrationUpdate(c)
			in.Description = aws.String(c.Text("Description"))
			return sdk.Err(c.Client.UpdateIntegration(ctx, &in))
		})},
		Read: func(ctx context.Context, c *call) (sdk.Live, error) {
			out, err := c.Client.GetIntegration(ctx, &apigatewayv2.GetIntegrationInput{ApiId: apiID(c), IntegrationId: partID(c)})
			if err != nil {
				return sdk.Live{}, err
			}
			properties := sdk.From(c.Type, out, nil)
			properties["ApiId"] = *apiID(c)
			delete(properties, "Description")
			if text := sdk.Unmarked(aws.ToString(out.Description)); text != "" {
				properties["Description"] = text
			}
			delete(properties, "ResponseParameters")
			if model := responseModel(out.ResponseParameters); len(model) > 0 {
				properties["ResponseParameters"] = model
			}
			return sdk.Live{Properties: properties, Attributes: map[string]any{"IntegrationId": *partID(c)}}, nil
		},
		Delete: func(ctx context.Context, c *call) error {
			_, err := c.Client.DeleteIntegration(ctx, &apigatewayv2.DeleteIntegrationInput{ApiId: apiID(c), IntegrationId: partID(c)})
			return err
		},
	}
}

// maxDescription is how long the description of an integration may be.
// https://docs.aws.amazon.com/apigatewayv2/latest/api-reference/apis-apiid-integrations.html
const maxDescription = 1024

func findIntegration(ctx context.Context, c *call) (sdk.Found, error) {
	in := apigatewayv2.GetIntegrationsInput{ApiId: apiID(c), MaxResults: aws.String("100")}
	for {
		out, err := c.Client.GetIntegrations(ctx, &in)
		if err != nil {
			return sdk.Found{}, err
		}
		for _, i := range out.Items {
			if sdk.MarkOf(aws.ToString(i.Description))[sdk.MarkKey] == c.Mark() {
				return sdk.Found{ID: *i.IntegrationId}, nil
			}
		}
		if in.NextToken = out.NextToken; in.NextToken == nil {
			return sdk.Found{}, nil
		}
	}
}

// integrationUpdate returns the fields that every UpdateIntegration request needs. API Gateway validates a service integration against the
// request alone. Without the subtype it expects a URI, and with the subtype it expects the operation's required parameters
// (https://github.com/go-to-k/cdkd/blob/984ce09e/src/provisioning/providers/apigatewayv2/integration.ts).
func integrationUpdate(c *call) apigatewayv2.UpdateIntegrationInput {
	in := apigatewayv2.UpdateIntegrationInput{ApiId: apiID(c), IntegrationId: partID(c)}
	if subtype := c.Text("IntegrationSubtype"); subtype != "" {
		in.IntegrationSubtype = &subtype
		in.RequestParameters = emptied(nil, c.Properties["RequestParameters"])
	}
	return in
}

func putIntegration(ctx context.Context, c *call) error {
	properties := changed(c, integrationProperties)
	properties["IntegrationType"] = c.Properties["IntegrationType"] // Always send the type, because the service validates the other fields against it.
	if c.Removed("TimeoutInMillis") {
		// The timeout was removed from the template, so restore the default.
		// https://docs.aws.amazon.com/apigatewayv2/latest/api-reference/apis-apiid-integrations.html
		properties["TimeoutInMillis"] = 30000
		out, err := c.Client.GetApi(ctx, &apigatewayv2.GetApiInput{ApiId: apiID(c)})
		if err != nil {
			return err
		}
		if out.ProtocolType == types.ProtocolTypeWebsocket {
			properties["TimeoutInMillis"] = 29000
		}
	}
	in := integrationUpdate(c)
	if err := sdk.Into(properties, &in, nil); err != nil {
		return err
	}
	if c.Changed("RequestParameters") {
		in.RequestParameters = emptied(c.Previous["RequestParameters"], c.Properties["RequestParameters"])
	}
	if c.Changed("RequestTemplates") {
		in.RequestTemplates = emptied(nil, c.Properties["RequestTemplates"])
	}
	if c.Changed("ResponseParameters") {
		before, err := responseParameters(c.Previous["ResponseParameters"])
		if err != nil {
			return err
		}
		if in.ResponseParameters, err = responseParameters(c.Properties["ResponseParameters"]); err != nil {
			return err
		}
		if in.ResponseParameters == nil {
			in.ResponseParameters = map[string]map[string]string{}
		}
		for status := range before {
			if in.ResponseParameters[status] == nil {
				// This HTTP status code was removed from the template. Sending an empty map removes its response parameters.
				in.ResponseParameters[status] = map[string]string{}
			}
		}
	}
	_, err := c.Client.UpdateIntegration(ctx, &in)
	return err
}

// responseParameters converts CloudFormation's lists of Source and Destination to the API's maps.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-apigatewayv2-integration.html
func responseParameters(v any) (map[string]map[string]string, error) {
	statuses, _ := v.(map[string]any)
	if len(statuses) == 0 {
		return nil, nil
	}
	out := map[string]map[string]string{}
	for status, e := range statuses {
		entry, _ := e.(map[string]any)
		list, ok := entry["ResponseParameters"].([]any)
		if !ok {
			return nil, sdk.Invalid("ResponseParameters of an integration holds a list of ResponseParameters for each status")
		}
		out[status] = map[string]string{}
		for _, p := range list {
			parameter, _ := p.(map[string]any)
			out[status][sdk.Text(parameter["Destination"])] = sdk.Text(parameter["Source"])
		}
	}
	return out, nil
}

func responseModel(live map[string]map[string]string) map[string]any {
	out := map[string]any{}
	for status, parameters := range live {
		if len(parameters) == 0 {
			continue
		}
		var list []any
		for _, destination := range slices.Sorted(maps.Keys(parameters)) {
			list = append(list, map[string]any{"Destination": destination, "Source": parameters[destination]})
		}
		out[status] = map[string]any{"ResponseParameters": list}
	}
	return out
}
