package apigateway

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// restAPI returns the provider for REST APIs. It first creates an empty API, with a tag that shows that Slipway created it. It applies the
// OpenAPI definition afterwards, because ImportRestApi accepts no tags.
func restAPI() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::RestApi", Identity: sdk.ByMark, Name: "Name", Tags: listedTags,
		Create: "CreateRestApi", Get: "GetRestApi", Delete: "DeleteRestApi", List: "GetRestApis", Items: "item",
		ID: "{.id}", Key: mapped.Templates{"restApiId": "{id}", "resourceArn": arn + "/restapis/{id}", "limit": page},
		Attributes: mapped.Templates{"RestApiId": "{id}", "RootResourceId": "{.rootResourceId}"},
		Renames:    sdk.Renames{"ApiKeySourceType": "apiKeySource"},
		Unhandled:  mapped.Unhandled("CloneFrom Version", "no patch changes it"),
		Sending: func(_ context.Context, c *call, in doc) error {
			in["BinaryMediaTypes"] = sdk.Models(mediaTypes(c.Properties))
			if kind := mapped.Text(c.Properties, "Parameters/endpointConfigurationTypes"); kind != "" {
				mapped.Default(in, "EndpointConfiguration", doc{"Types": []any{kind}})
			}
			return nil
		},
		Reading: func(_ context.Context, _ *call, api doc) error {
			// The service returns the policy escaped like a JSON string, without the quotes.
			var policy string
			if json.Unmarshal([]byte(`"`+mapped.Text(api, "policy")+`"`), &policy) == nil {
				api["policy"] = policy
			}
			return nil
		},
	}
	settings := patched(r, "UpdateRestApi", "ApiKeySourceType BinaryMediaTypes Description DisableExecuteApiEndpoint EndpointAccessMode "+
		"EndpointConfiguration MinimumCompressionSize Name Policy SecurityPolicy", apiFields)
	patchSettings := settings.Put
	settings.Put = func(ctx context.Context, c *call) error {
		if c.Removed("EndpointConfiguration") {
			c.Properties["EndpointConfiguration"] = endpointAfterRemoval(c)
		}
		return patchSettings(ctx, c)
	}

	const definition = "Body BodyS3Location FailOnWarnings Mode Parameters"
	return r.Kind(settings,
		mapped.After(definition, func(ctx context.Context, c *call) error { return define(ctx, r, c) }),
		// Importing an OpenAPI definition overwrites the API's settings. The template's settings take precedence, so they are applied again.
		mapped.After(definition, func(ctx context.Context, c *call) error {
			c.Previous = nil
			return settings.Put(ctx, c)
		}),
	)
}

// endpointAfterRemoval returns the EndpointConfiguration of an API whose template no longer has one. The API gets the type with which it
// would be created. A private API stays as it is, because any other type would open it to the internet.
func endpointAfterRemoval(c *call) any {
	if former := c.Former["EndpointConfiguration"]; former != nil {
		return former
	}
	if mapped.Text(c.Previous, "EndpointConfiguration/Types/0") == "PRIVATE" {
		return c.Previous["EndpointConfiguration"]
	}
	return doc{"Types": []any{cmp.Or(mapped.Text(c.Properties, "Parameters/endpointConfigurationTypes"), "EDGE")}}
}

func define(ctx context.Context, r *mapped.Resource, c *call) (err error) {
	in := r.Input(c, "Body", "FailOnWarnings", "Mode", "Parameters")
	if c.Has("BodyS3Location") {
		in["Body"], err = mapped.Fetch(ctx, c, mapped.Object(c.Properties, "BodyS3Location"))
	}
	if err != nil || in["Body"] == nil {
		return err
	}
	if !c.Has("Mode") || c.Previous == nil {
		in["Mode"] = "overwrite"
	}
	return r.Do(ctx, c, "PutRestApi", in)
}

// mediaTypes returns BinaryMediaTypes unescaped. Templates may write "/" as "~1".
func mediaTypes(p doc) (list []string) {
	for _, name := range sdk.Texts(p["BinaryMediaTypes"]) {
		list = append(list, strings.ReplaceAll(name, "~1", "/"))
	}
	return list
}

func apiFields(p doc) (fs fields) {
	fs.scalars("", p, "Name Description ApiKeySourceType:apiKeySource=HEADER DisableExecuteApiEndpoint=false MinimumCompressionSize Policy "+
		"SecurityPolicy=TLS_1_0 EndpointAccessMode EndpointConfiguration/Types/0:endpointConfiguration/types/0=kept "+
		"EndpointConfiguration/IpAddressType:endpointConfiguration/ipAddressType=kept")
	fs.members("/endpointConfiguration/vpcEndpointIds", jsonapi.At(p, "EndpointConfiguration/VpcEndpointIds"))
	for _, name := range mediaTypes(p) {
		fs = append(fs, field{patchMode: entry, path: "/binaryMediaTypes/" + texts.EscapePointer(name), value: name})
	}
	return fs
}

// account returns the provider for AWS::ApiGateway::Account. That resource sets the IAM role that all APIs of a region use to write logs.
// Several stacks may set the role, so an update clears it only if this resource had set it.
func account() mapped.Kind {
	const id, role = "ApiGatewayAccount", "CloudWatchRoleArn"
	r := &mapped.Resource{Type: "AWS::ApiGateway::Account", Identity: sdk.ByPut, Get: "GetAccount", Attributes: mapped.Templates{"Id": "{id}"}}
	set := func(ctx context.Context, c *call, to string) error {
		return r.Do(ctx, c, "UpdateAccount", doc{"patchOperations": []any{doc{"op": "replace", "path": "/cloudwatchRoleArn", "value": to}}})
	}
	unset := func(ctx context.Context, c *call) error {
		live, err := r.Describe(ctx, c)
		if was := mapped.Text(c.Previous, role); err != nil || was == "" || was != mapped.Text(live, role) {
			return err
		}
		return set(ctx, c, "")
	}
	put := sdk.PutOrRemove(role, func(ctx context.Context, c *call) error { return set(ctx, c, c.Text(role)) }, unset)
	k := r.Kind(mapped.Facet{Properties: []string{role}, Created: true, Put: put})
	k.Create = func(ctx context.Context, c *call) (string, error) { return id, put(ctx, c) }
	// All REST APIs of the region use the role for logging, so a delete leaves the role set, as CloudFormation does.
	k.Delete = func(context.Context, *call) error { return nil }
	return k
}
