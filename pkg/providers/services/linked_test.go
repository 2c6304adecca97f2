package services

import "testing"

func TestALinkedValueThatTheTemplateLacksIsDroppedWithItsGroup(t *testing.T) {
	const client = "AWS::Cognito::UserPoolClient"
	live := exchange{"DescribeUserPoolClient", "", `{"UserPoolClient": {"ClientId": "c", "CallbackURLs": ["old"], "DefaultRedirectURI": "old"}}`}
	updated := exchange{"DescribeUserPoolClient", "", `{"UserPoolClient": {"ClientId": "c"}}`}
	runScript(t, updating(client, "p|c", `{"CallbackURLs": ["old"]}`, `{"CallbackURLs": ["new"]}`), "",
		live, exchange{"UpdateUserPoolClient", `"new" !DefaultRedirectURI`, "{}"}, updated)
	runScript(t, updating(client, "p|c", `{"CallbackURLs": ["old"]}`, `{"CallbackURLs": ["old"], "ClientName": "web"}`), "",
		live, exchange{"UpdateUserPoolClient", `"DefaultRedirectURI":"old"`, "{}"}, updated)

	// This API keeps what a request omits.
	guarded := exchange{"GetRoute", "", `{"routeKey": "GET /", "authorizationType": "JWT", "authorizerId": "z"}`}
	runScript(t, updating("AWS::ApiGatewayV2::Route", "r", `{"ApiId": "a", "RouteKey": "GET /"}`, `{"ApiId": "a", "RouteKey": "GET /", "AuthorizationType": "AWS_IAM"}`), "",
		guarded, exchange{"UpdateRoute", `AWS_IAM "authorizerId":""`, "{}"}, exchange{"GetRoute", "", `{"authorizationType": "AWS_IAM"}`})
}
