package resourcetype

// addresses has the types that others reach by something that AWS generates, and what that is. A missing type still gets a warning when a
// move misses it, so the list need not be complete.
var addresses = map[string]string{
	"AWS::Amplify::App":                         "URL",
	"AWS::ApiGateway::RestApi":                  "URL",
	"AWS::ApiGatewayV2::Api":                    "URL",
	"AWS::AppRunner::Service":                   "URL",
	"AWS::AppSync::Api":                         "URL",
	"AWS::AppSync::GraphQLApi":                  "URL",
	"AWS::CloudFront::Distribution":             "domain name",
	"AWS::Cognito::IdentityPool":                "ID",
	"AWS::Cognito::UserPoolClient":              "client ID",
	"AWS::EC2::EIP":                             "IP address",
	"AWS::EC2::VPC":                             "ID",
	"AWS::EC2::VPCEndpointService":              "service name",
	"AWS::ElasticLoadBalancing::LoadBalancer":   "DNS name",
	"AWS::ElasticLoadBalancingV2::LoadBalancer": "DNS name",
	"AWS::GlobalAccelerator::Accelerator":       "IP address",
	"AWS::Lambda::Url":                          "URL",
	"AWS::SNS::Topic":                           "ARN",
	"AWS::Transfer::Server":                     "endpoint",
}

// Address names what users outside the app lose if a resource of a type is deleted and created again, such as "URL". It returns "" if
// nothing is known.
func Address(typeName string) string { return addresses[typeName] }

// Content names what the delete of a stateful resource loses, such as "data" or "domain name".
func Content(typeName string) string {
	if Of(typeName).OnlyAddress != "" {
		return Address(typeName)
	}
	return "data"
}
