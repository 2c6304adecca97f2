package apigateway

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// method returns the provider for API methods. An update replaces the method's integration and responses instead of patching them.
// Replacing them is safe, because clients see no change until the next deployment.
func method() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::Method", Fixed: "RestApiId ResourceId HttpMethod",
		Create: "PutMethod", Get: "GetMethod", Delete: "DeleteMethod",
		ID:  "{RestApiId}|{ResourceId}|{HttpMethod}",
		Key: mapped.Templates{"restApiId": "{0}", "resourceId": "{1}", "httpMethod": "{2}", "authorizationType": "NONE"},
		Reading: func(_ context.Context, _ *call, m doc) error {
			integration := mapped.Object(m, "methodIntegration")
			mapped.Move(integration, "httpMethod", "IntegrationHttpMethod")
			integration["integrationResponses"] = inOrder(mapped.Object(integration, "integrationResponses"))
			m["Integration"] = integration
			m["methodResponses"] = inOrder(mapped.Object(m, "methodResponses"))
			return nil
		},
	}
	k := r.Kind(
		patched(r, "UpdateMethod", "ApiKeyRequired AuthorizationScopes AuthorizationType AuthorizerId OperationName RequestModels RequestParameters RequestValidatorId", methodFields),
		mapped.After("MethodResponses", responses(r, "MethodResponses", "PutMethodResponse", "DeleteMethodResponse")),
		mapped.After("Integration", func(ctx context.Context, c *call) error {
			if !c.Has("Integration") {
				return mapped.Absent(r.Do(ctx, c, "DeleteIntegration", nil))
			}
			return r.Do(ctx, c, "PutIntegration", mapped.Object(c.Properties, "Integration", "IntegrationResponses"))
		}),
		mapped.After("Integration MethodResponses", func(ctx context.Context, c *call) error { return integrationResponses(ctx, r, c) }),
	)
	// API Gateway can't remove a method's parameter while the method's integration maps that parameter. Delete the integration first.
	k.Facets = slices.Insert(k.Facets, 0, mapped.After("Integration", func(ctx context.Context, c *call) error {
		if c.Previous["Integration"] == nil || !c.Changed("RequestParameters") && !c.Changed("MethodResponses") {
			return nil
		}
		return mapped.Absent(r.Do(ctx, c, "DeleteIntegration", nil))
	}))
	// After a lost response, the provider must find out whether it created an existing API method itself. To do so, the provider compares
	// it with the template. Leave the MethodResponses and IntegrationResponses out of that comparison, because an interrupted create may
	// have added only some of them.
	find := k.Find
	k.Find = func(ctx context.Context, c *call) (sdk.Found, error) {
		found, err := find(ctx, c)
		delete(found.Properties, "MethodResponses")
		if integration, ok := found.Properties["Integration"].(doc); ok {
			integration["IntegrationResponses"] = jsonapi.At(c.Properties, "Integration/IntegrationResponses")
		}
		return found, err
	}
	return k
}

func methodFields(p doc) (fs fields) {
	fs.scalars("", p, "AuthorizationType=NONE AuthorizerId ApiKeyRequired=false OperationName RequestValidatorId")
	fs.members("/authorizationScopes", p["AuthorizationScopes"])
	fs.entries(entry, "", "/requestModels", mapped.Object(p, "RequestModels"))
	fs.entries(entry, "", "/requestParameters", mapped.Object(p, "RequestParameters"))
	return fs
}

// responses builds a step that replaces the method responses or integration responses at the given property path. The step deletes the
// existing responses first. It ignores AlreadyExists when it adds one, because only an earlier try of the same step can have created it.
func responses(r *mapped.Resource, path, put, remove string) mapped.Step {
	return func(ctx context.Context, c *call) error {
		var existing []string
		if !c.Creating() {
			live, err := r.Read(ctx, c)
			if err != nil {
				return err
			}
			existing = sdk.Texts(sdk.Dig(live.Properties, path+"/*/StatusCode"))
		}
		for _, status := range existing {
			if err := mapped.Absent(r.Do(ctx, c, remove, doc{"statusCode": status})); err != nil {
				return err
			}
		}
		for _, response := range mapped.List(c.Properties, path) {
			if err := mapped.Unless(r.Do(ctx, c, put, mapped.Object(response, "")), provider.KindAlreadyExists); err != nil {
				return err
			}
		}
		return nil
	}
}

// integrationResponses writes the integration responses, and then checks that they exist. The check is needed because an earlier
// PutIntegration request may reach AWS late and remove them.
func integrationResponses(ctx context.Context, r *mapped.Resource, c *call) error {
	const path = "Integration/IntegrationResponses"
	wanted := sdk.Texts(sdk.Dig(c.Properties, path+"/*/StatusCode"))
	if err := responses(r, path, "PutIntegrationResponse", "DeleteIntegrationResponse")(ctx, c); err != nil || len(wanted) == 0 {
		return err
	}
	live, err := r.Read(ctx, c)
	if err == nil && len(sdk.Without(wanted, sdk.Texts(sdk.Dig(live.Properties, path+"/*/StatusCode")))) > 0 {
		return sdk.ErrWait
	}
	return err
}

// inOrder returns an object's values, sorted by key.
func inOrder(object doc) (list []any) {
	for _, key := range slices.Sorted(maps.Keys(object)) {
		list = append(list, object[key])
	}
	return list
}
