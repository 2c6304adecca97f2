//go:build emulators

package conformance

import (
	"cmp"
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/aws/jsonapi"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// documents returns a counter that lists resources with an API call that uses a JSON protocol. Each trailing argument sets one input field
// of that call. For example, "restApiId=RestApiId" sets the field restApiId to the test case's property RestApiId. If the test case has no
// such property, the text after "=" is used as the value.
func documents(service, operation, path string, given ...string) resourceCounter {
	return resourceCounter{by: operation, list: func(ctx context.Context, cfg aws.Config, l *life) (map[string]bool, error) {
		in := jsonapi.Doc{}
		for _, pair := range given {
			member, value, _ := strings.Cut(pair, "=")
			in[member] = cmp.Or(sdk.Text(l.c.Properties[value]), value)
		}
		out, err := jsonapi.New(cfg, service).Call(ctx, operation, in)
		all := map[string]bool{}
		for _, id := range textsAt(out, path) {
			all[id] = true
		}
		return all, sdk.Errors{"WAFNonexistentItemException": provider.KindNotFound}.Unless(err, provider.KindNotFound)
	}}
}

// mappedTypes returns the resource counters for the resource types whose providers are built with package mapped.
func mappedTypes() map[string]resourceCounter {
	const rest, graph, ids = "restApiId=RestApiId", "apiId=ApiId", "item/*/id"
	return map[string]resourceCounter{
		"AWS::ApiGateway::RestApi":                 documents("apigateway", "GetRestApis", ids, "limit=500"),
		"AWS::ApiGateway::Resource":                documents("apigateway", "GetResources", ids, rest),
		"AWS::ApiGateway::Method":                  documents("apigateway", "GetMethod", "httpMethod", rest, "resourceId=ResourceId", "httpMethod=HttpMethod"),
		"AWS::ApiGateway::Deployment":              documents("apigateway", "GetDeployments", ids, rest),
		"AWS::ApiGateway::Stage":                   documents("apigateway", "GetStages", "item/*/stageName", rest),
		"AWS::ApiGateway::Model":                   documents("apigateway", "GetModels", "item/*/name", rest),
		"AWS::ApiGateway::Authorizer":              documents("apigateway", "GetAuthorizers", ids, rest),
		"AWS::ApiGateway::RequestValidator":        documents("apigateway", "GetRequestValidators", ids, rest),
		"AWS::ApiGateway::ApiKey":                  documents("apigateway", "GetApiKeys", ids, "limit=500"),
		"AWS::ApiGateway::UsagePlan":               documents("apigateway", "GetUsagePlans", ids, "limit=500"),
		"AWS::ApiGateway::UsagePlanKey":            documents("apigateway", "GetUsagePlanKeys", ids, "usagePlanId=UsagePlanId"),
		"AWS::AppSync::GraphQLApi":                 documents("appsync", "ListGraphqlApis", "graphqlApis/*/apiId"),
		"AWS::AppSync::ApiKey":                     documents("appsync", "ListApiKeys", "apiKeys/*/id", graph),
		"AWS::AppSync::DataSource":                 documents("appsync", "ListDataSources", "dataSources/*/name", graph),
		"AWS::AppSync::Resolver":                   documents("appsync", "ListResolvers", "resolvers/*/fieldName", graph, "typeName=TypeName"),
		"AWS::AppSync::FunctionConfiguration":      documents("appsync", "ListFunctions", "functions/*/functionId", graph),
		"AWS::CodeBuild::Project":                  documents("codebuild", "ListProjects", "projects/*"),
		"AWS::Cognito::UserPool":                   documents("cognito-idp", "ListUserPools", "UserPools/*/Id", "MaxResults=60"),
		"AWS::Cognito::UserPoolClient":             documents("cognito-idp", "ListUserPoolClients", "UserPoolClients/*/ClientId", "UserPoolId=UserPoolId"),
		"AWS::Cognito::UserPoolDomain":             documents("cognito-idp", "DescribeUserPoolDomain", "DomainDescription/Domain", "Domain=Domain"),
		"AWS::Cognito::IdentityPool":               documents("cognito-identity", "ListIdentityPools", "IdentityPools/*/IdentityPoolId", "MaxResults=60"),
		"AWS::Cognito::IdentityPoolRoleAttachment": documents("cognito-identity", "GetIdentityPoolRoles", "Roles/authenticated", "IdentityPoolId=IdentityPoolId"),
		"AWS::ECR::Repository":                     documents("ecr", "DescribeRepositories", "repositories/*/repositoryName"),
		"AWS::Glue::Database":                      documents("glue", "GetDatabases", "DatabaseList/*/Name"),
		"AWS::Glue::Job":                           documents("glue", "GetJobs", "Jobs/*/Name"),
		"AWS::Glue::Table":                         documents("glue", "GetTables", "TableList/*/Name", "DatabaseName=DatabaseName"),
		"AWS::Kinesis::Stream":                     documents("kinesis", "ListStreams", "StreamNames/*", "Limit=100"),
		"AWS::KinesisFirehose::DeliveryStream":     documents("firehose", "ListDeliveryStreams", "DeliveryStreamNames/*", "Limit=100"),
		"AWS::Pipes::Pipe":                         documents("pipes", "ListPipes", "Pipes/*/Name"),
		"AWS::WAFv2::WebACL":                       documents("wafv2", "ListWebACLs", "WebACLs/*/ARN", "Scope=Scope"),
		"AWS::WAFv2::WebACLAssociation":            documents("wafv2", "GetWebACLForResource", "WebACL/ARN", "ResourceArn=ResourceArn"),
	}
}
