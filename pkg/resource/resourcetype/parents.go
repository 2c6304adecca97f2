package resourcetype

import (
	"strings"
	"sync"
)

// Parent describes a resource that accepts one write at a time, where a write of any of its children counts.
type Parent struct {
	// Kind says what the parent is, such as "REST API".
	Kind string
	// Properties can name the parent. The first one that a child has set counts.
	Properties []string
	// children are the types, as a prefix and the names that follow it.
	prefix, children string
	// name reduces the spellings of a property's value to one. It may be nil.
	name func(string) string
}

// parents has the parents whose children take turns. A missing row costs time, because a conflict is retried. Numbers are issues of
// github.com/hashicorp/terraform-provider-aws, and a mutex is one in that provider's code.
//
// S3 and WAFv2 also reject overlapping writes, but need no row. The configurations of a bucket and the rules of a web ACL are properties
// of one resource, and the CDK orders a bucket's notifications after its policy.
var parents = []Parent{
	// "Unable to complete operation due to concurrent modification": #776, #16439 and #27027.
	{
		Kind: "REST API", Properties: []string{"RestApiId"}, prefix: "AWS::ApiGateway::",
		children: "Authorizer Deployment DocumentationPart DocumentationVersion GatewayResponse Method Model RequestValidator Resource Stage",
	},
	// The same error: #18018, and go-to-k/cdkd#1607.
	{
		Kind: "HTTP or WebSocket API", Properties: []string{"ApiId"}, prefix: "AWS::ApiGatewayV2::",
		children: "ApiGatewayManagedOverrides Authorizer Deployment Integration IntegrationResponse Model Route RouteResponse Stage",
	},
	// ConcurrentModificationException: the mutex "appsync-schema-".
	{Kind: "GraphQL API", Properties: []string{"ApiId"}, prefix: "AWS::AppSync::", children: "DataSource FunctionConfiguration GraphQLSchema Resolver"},
	// "Only one request to update user pool client can be processed at a time": #19794.
	{Kind: "user pool", Properties: []string{"UserPoolId"}, prefix: "AWS::Cognito::", children: "UserPoolClient"},
	// "Only one request to update resource type Identity Pool can be processed at a time": a comment on #5073.
	{Kind: "identity pool", Properties: []string{"IdentityPoolId"}, prefix: "AWS::Cognito::", children: "IdentityPoolPrincipalTag IdentityPoolRoleAttachment"},
	// "The function could not be updated due to a concurrent update operation": #5154, and go-to-k/cdkd#711.
	{Kind: "function", Properties: []string{"FunctionName"}, prefix: "AWS::Lambda::", children: "Permission", name: functionName},
	// OperationAbortedException: the mutex "log-group-".
	{Kind: "log group", Properties: []string{"LogGroupName"}, prefix: "AWS::Logs::", children: "MetricFilter"},
	// PriorRequestNotComplete (https://docs.aws.amazon.com/Route53/latest/APIReference/API_ChangeResourceRecordSets.html). A zone accepts
	// the next change before the last one is in sync.
	{Kind: "hosted zone", Properties: []string{"HostedZoneId", "HostedZoneName"}, prefix: "AWS::Route53::", children: "RecordSet RecordSetGroup", name: zoneName},
}

var parentsByChild = sync.OnceValue(func() map[string]*Parent {
	byChild := map[string]*Parent{}
	for i, p := range parents {
		for child := range strings.FieldsSeq(p.children) {
			byChild[p.prefix+child] = &parents[i]
		}
	}
	return byChild
})

// ParentOf returns the parent that the operations on a type change, or nil if they need not take turns.
func ParentOf(typeName string) *Parent { return parentsByChild()[typeName] }

// Key identifies the parent that a child's properties name, within an account and region. It is empty if p is nil or they name none.
func (p *Parent) Key(properties map[string]any) string {
	if p == nil {
		return ""
	}
	for _, property := range p.Properties {
		value, _ := properties[property].(string)
		if value == "" {
			continue
		}
		if p.name != nil {
			value = p.name(value)
		}
		return p.Kind + " " + value
	}
	return ""
}

// functionName returns the name in a function's name, partial ARN or ARN, each with or without a version or alias.
func functionName(value string) string {
	if _, rest, isARN := strings.Cut(value, ":function:"); isARN {
		value = rest
	}
	name, _, _ := strings.Cut(value, ":")
	return name
}

func zoneName(value string) string {
	return strings.ToLower(strings.TrimSuffix(strings.TrimPrefix(value, "/hostedzone/"), "."))
}
