package resourcetype

import "slices"

// API describes the resource types of one version of API Gateway. A stage serves the snapshot that its deployment has taken of the API.
// https://docs.aws.amazon.com/apigateway/latest/developerguide/updating-api.html
type API struct {
	// Type is the type of the API itself. IDProperty is the property by which the other types name it.
	Type, IDProperty string
	// Deployment and Stage are the types of the API's deployments and stages.
	Deployment, Stage string
	// Routing has the types that say which requests the API accepts, where it sends them, and how it responds.
	Routing []string
	// HasAutoDeploy is true if a stage can deploy itself.
	HasAutoDeploy bool
}

var apis = []API{
	{
		Type: "AWS::ApiGateway::RestApi", IDProperty: "RestApiId", Deployment: "AWS::ApiGateway::Deployment", Stage: "AWS::ApiGateway::Stage",
		Routing: []string{
			"AWS::ApiGateway::Authorizer", "AWS::ApiGateway::GatewayResponse", "AWS::ApiGateway::Method", "AWS::ApiGateway::Model",
			"AWS::ApiGateway::RequestValidator", "AWS::ApiGateway::Resource",
		},
	},
	{
		Type: "AWS::ApiGatewayV2::Api", IDProperty: "ApiId", Deployment: "AWS::ApiGatewayV2::Deployment", Stage: "AWS::ApiGatewayV2::Stage",
		Routing: []string{
			"AWS::ApiGatewayV2::Authorizer", "AWS::ApiGatewayV2::Integration", "AWS::ApiGatewayV2::IntegrationResponse", "AWS::ApiGatewayV2::Model",
			"AWS::ApiGatewayV2::Route", "AWS::ApiGatewayV2::RouteResponse",
		},
		HasAutoDeploy: true,
	},
}

// APIOf returns the version of API Gateway that has a type among its fields.
func APIOf(typeName string) (API, bool) {
	for _, api := range apis {
		if typeName == api.Type || typeName == api.Deployment || typeName == api.Stage || slices.Contains(api.Routing, typeName) {
			return api, true
		}
	}
	return API{}, false
}

// Serves reports whether a top-level property of the API itself, such as its policy or its OpenAPI document, is part of a snapshot.
func (API) Serves(property string) bool {
	return !slices.Contains([]string{"Description", "FailOnWarnings", "Name", "Tags", "Version"}, property)
}

// DeploysItself reports whether a stage gets a new deployment from AWS after each change of its API.
func (API) DeploysItself(stage map[string]any) bool { return isOn(stage["AutoDeploy"]) }
