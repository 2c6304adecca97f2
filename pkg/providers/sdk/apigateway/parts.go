package apigateway

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func resource() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::Resource", Fixed: "RestApiId ParentId PathPart",
		Create: "CreateResource", Get: "GetResource", Delete: "DeleteResource", List: "GetResources", Items: "item", Alike: "ParentId PathPart",
		ID: "{.id}", Key: mapped.Templates{"restApiId": "{RestApiId}", "resourceId": "{1,id}", "limit": page},
		Attributes: mapped.Templates{"ResourceId": "{.id}"},
	}
	return r.Kind()
}

func deployment() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::Deployment", Identity: sdk.ByMark, Marked: "Description", Fixed: "RestApiId",
		Create: "CreateDeployment", Get: "GetDeployment", Delete: "DeleteDeployment", List: "GetDeployments", Items: "item",
		ID: "{.id}", Key: mapped.Templates{"restApiId": "{RestApiId}", "deploymentId": "{0}", "limit": page},
		Attributes: mapped.Templates{"DeploymentId": "{.id}"},
		Unhandled:  mapped.Unhandled("DeploymentCanarySettings StageDescription StageName", "the deployment creates or changes a stage"),
	}
	update := patched(r, "UpdateDeployment", "Description", plain("Description"))
	k := r.Kind(update, r.Whole(update))
	// A deployment can't be deleted while a retained or external stage uses it. Ignore that error, as CloudFormation does. The deployment is
	// deleted later, together with its API.
	k.Delete = func(ctx context.Context, c *call) error {
		return mapped.Unless(r.Do(ctx, c, r.Delete, nil), provider.KindDependencyViolation)
	}
	return k
}

func model() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::Model", Name: "Name", Fixed: "RestApiId Name ContentType",
		Create: "CreateModel", Get: "GetModel", Delete: "DeleteModel",
		ID: "{RestApiId}|{Name}", Key: mapped.Templates{"restApiId": "{0}", "modelName": "{1}", "contentType": "application/json"},
		Sending: func(_ context.Context, _ *call, in doc) error {
			mapped.Default(in, "Schema", "{}")
			return nil
		},
	}
	return r.Kind(patched(r, "UpdateModel", "Description Schema", plain("Description Schema={}")))
}

func authorizer() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::Authorizer", Fixed: "RestApiId",
		Unhandled: map[string]string{"JwtConfiguration": "newer than the provider"},
		Create:    "CreateAuthorizer", Get: "GetAuthorizer", Delete: "DeleteAuthorizer", List: "GetAuthorizers", Items: "item", Alike: "Name",
		ID: "{.id}", Key: mapped.Templates{"restApiId": "{RestApiId}", "authorizerId": "{1,id}", "limit": page},
		Attributes: mapped.Templates{"AuthorizerId": "{.id}"},
	}
	const texts = "AuthType AuthorizerCredentials IdentitySource IdentityValidationExpression Name Type"
	update := patched(r, "UpdateAuthorizer", texts+" AuthorizerResultTtlInSeconds AuthorizerUri ProviderARNs", func(p doc) (fs fields) {
		// API Gateway applies the operations in order, and rejects one that leaves a Cognito authorizer without a user pool. The pools are
		// therefore added before the type changes (https://github.com/go-to-k/cdkd/blob/083234db/src/provisioning/providers/apigateway/authorizer.ts).
		fs.members("/providerARNs", p["ProviderARNs"])
		fs.scalars("", p, "AuthorizerUri=kept "+texts+" AuthorizerResultTtlInSeconds=300")
		return fs
	})
	put := update.Put
	update.Put = func(ctx context.Context, c *call) error {
		if c.Undoing && c.Text("Type") == "COGNITO_USER_POOLS" {
			c.Irreversible("AuthorizerUri") // It can't be emptied, and an authorizer of this type does not use it.
		}
		return put(ctx, c)
	}

	k := r.Kind(update)
	k.LookFirst = true // Check the name before the create, because the service has no specific error code for a name conflict.
	return k
}

func requestValidator() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::ApiGateway::RequestValidator", Name: "Name", Fixed: "RestApiId Name",
		Create: "CreateRequestValidator", Get: "GetRequestValidator", Delete: "DeleteRequestValidator", List: "GetRequestValidators", Items: "item", Alike: "Name",
		ID: "{RestApiId}|{.id}", Key: mapped.Templates{"restApiId": "{0,RestApiId}", "requestValidatorId": "{1}", "limit": page},
		Attributes: mapped.Templates{"RequestValidatorId": "{1}"},
	}
	return r.Kind(patched(r, "UpdateRequestValidator", "ValidateRequestBody ValidateRequestParameters", plain("ValidateRequestBody=false ValidateRequestParameters=false")))
}
