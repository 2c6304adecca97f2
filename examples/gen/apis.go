package gen

import "fmt"

// These are the sizes of the APIs.
const (
	APIMethods = 20
	APIRoutes  = 30
)

// RestAPI has the IDs of a REST API and of its root resource.
type RestAPI struct{ ID, RootResourceID string }

// APIs writes a REST API and an HTTP API to dir/NAME, each in front of one function. They have the resources and dependencies that the
// CDK's constructs produce. The names of their stacks end with suffix. If existing is not nil, the first stack adds its methods to that API.
func APIs(dir, suffix string, existing *RestAPI) ([]Spec, error) {
	return writeAll(dir, []entry{
		{"rest-api", "a REST API with 20 methods", 1, func(a *app) { largeRestAPI(a.stack("Rest"+suffix), existing) }},
		{"http-api", "an HTTP API with 30 routes", 1, func(a *app) { largeHTTPAPI(a.stack("Http" + suffix)) }},
	})
}

func (s *stack) apiHandler() {
	s.role("HandlerRole", "lambda.amazonaws.com", lambdaBasics)
	s.function("Handler", "HandlerRole", nil, dependsOn("HandlerRole"))
}

// apiPermission lets the API invoke the handler for a stage and a path.
func (s *stack) apiPermission(id string, stage any, path string) {
	s.permission(id, "Handler", "apigateway.amazonaws.com",
		join("", "arn:", ref("AWS::Partition"), ":execute-api:", ref("AWS::Region"), ":", ref("AWS::AccountId"), ":", ref("Api"), "/", stage, path))
}

func largeRestAPI(s *stack, existing *RestAPI) {
	s.apiHandler()
	var root any = att("Api", "RootResourceId")
	if existing == nil {
		s.add("Api", "AWS::ApiGateway::RestApi", object{"Name": s.name})
	} else {
		s.section("Parameters")["Api"] = object{"Type": "String", "Default": existing.ID}
		root = existing.RootResourceID
	}
	uri := join("", "arn:", ref("AWS::Partition"), ":apigateway:", ref("AWS::Region"), ":lambda:path/2015-03-31/functions/", att("Handler", "Arn"), "/invocations")
	var deployed []string
	for i := range APIMethods {
		path := fmt.Sprint("r", i)
		resource := s.add(fmt.Sprint("Path", i), "AWS::ApiGateway::Resource", object{"RestApiId": ref("Api"), "ParentId": root, "PathPart": path})
		method := s.add(resource+"Get", "AWS::ApiGateway::Method", object{
			"RestApiId": ref("Api"), "ResourceId": ref(resource), "HttpMethod": "GET", "AuthorizationType": "NONE",
			"Integration": object{"Type": "AWS_PROXY", "IntegrationHttpMethod": "POST", "Uri": uri},
		})
		s.apiPermission(method+"Permission", ref("Stage"), "/GET/"+path)
		s.apiPermission(method+"TestPermission", "test-invoke-stage", "/GET/"+path)
		deployed = append(deployed, resource, method)
	}
	s.add("Deployment", "AWS::ApiGateway::Deployment", object{"RestApiId": ref("Api"), "Description": "Automatically created by the RestApi construct"}, dependsOn(deployed...))
	s.add("Stage", "AWS::ApiGateway::Stage", object{"RestApiId": ref("Api"), "DeploymentId": ref("Deployment"), "StageName": "prod"})
}

func largeHTTPAPI(s *stack) {
	s.apiHandler()
	s.add("Api", "AWS::ApiGatewayV2::Api", object{"Name": s.name, "ProtocolType": "HTTP"})
	s.add("Stage", "AWS::ApiGatewayV2::Stage", object{"ApiId": ref("Api"), "StageName": "$default", "AutoDeploy": true})
	for i := range APIRoutes {
		route := fmt.Sprint("Route", i)
		path := fmt.Sprint("/r", i)
		integration := s.add(route+"Integration", "AWS::ApiGatewayV2::Integration", object{
			"ApiId": ref("Api"), "IntegrationType": "AWS_PROXY", "IntegrationUri": att("Handler", "Arn"), "PayloadFormatVersion": "2.0",
		})
		s.add(route, "AWS::ApiGatewayV2::Route", object{
			"ApiId": ref("Api"), "RouteKey": "GET " + path, "AuthorizationType": "NONE", "Target": join("", "integrations/", ref(integration)),
		})
		s.apiPermission(route+"Permission", "*", "/*"+path)
	}
}
