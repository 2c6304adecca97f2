// Package appsync provisions the GraphQL APIs of AWS AppSync through its own API. An update call replaces the whole configuration, so
// it removes any setting that is not sent.
package appsync

import (
	"cmp"
	"context"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

type (
	call = mapped.Call
	doc  = mapped.Doc
)

// Service returns the providers for the AppSync resource types.
func Service() sdk.Set {
	return mapped.Service("appsync", []mapped.Refusal{
		{Code: "BadRequestException", Of: "Create", Saying: "already exists", Is: provider.KindAlreadyExists},
		{Code: "BadRequestException", Of: "Create", Saying: "Only one resolver", Is: provider.KindAlreadyExists},
		{Code: "BadRequestException", Of: "Delete", Saying: "in use", Is: provider.KindDependencyViolation},
		{Code: "BadRequestException", Of: "Delete", Saying: "used by", Is: provider.KindDependencyViolation},
		{Code: "BadRequestException", Of: "Delete", Saying: "associated with data source", Is: provider.KindDependencyViolation},
		{Code: "UnauthorizedException", Is: provider.KindAccessDenied},
	}, api(), apiSchema(), apiKey(), dataSource(), resolver(), function())
}

func api() mapped.Kind {
	const variables = "EnvironmentVariables"
	r := &mapped.Resource{
		Type: "AWS::AppSync::GraphQLApi", Identity: sdk.ByMark, Fixed: "ApiType Visibility",
		Create: "CreateGraphqlApi", Get: "GetGraphqlApi", At: "graphqlApi", Delete: "DeleteGraphqlApi", List: "ListGraphqlApis", Items: "graphqlApis", Alike: "Name",
		ID: "{.apiId}", Key: mapped.Templates{"apiId": "{id}", "resourceArn": "{arn:appsync}:apis/{id}"},
		Attributes: mapped.Templates{
			"ApiId": "{id}", "Arn": "{.arn}", "GraphQLUrl": "{.uris/GRAPHQL}", "RealtimeUrl": "{.uris/REALTIME}", "GraphQLDns": "{.dns/GRAPHQL}",
			"RealtimeDns": "{.dns/REALTIME}", "GraphQLEndpointArn": "{arn:appsync}:endpoints/graphql-api/{.endpoint}",
		},
		Tags: mapped.Tagging{Get: "ListTagsForResource", At: "tags", Add: "TagResource", Remove: "UntagResource"},
	}
	r.Reading = func(ctx context.Context, c *call, live doc) error {
		live["endpoint"], _, _ = strings.Cut(mapped.Text(live, "dns/GRAPHQL"), ".")
		return r.Also(ctx, c, live, variables, "GetGraphqlApiEnvironmentVariables", variables)
	}
	return r.Kind(
		immutable("ApiType", "GRAPHQL"), immutable("Visibility", "GLOBAL"),
		r.Update("UpdateGraphqlApi", "AdditionalAuthenticationProviders AuthenticationType EnhancedMetricsConfig IntrospectionConfig LambdaAuthorizerConfig "+
			"LogConfig MergedApiExecutionRoleArn Name OpenIDConnectConfig OwnerContact QueryDepthLimit ResolverCountLimit UserPoolConfig XrayEnabled",
			doc{
				"AdditionalAuthenticationProviders": []any{}, "IntrospectionConfig": "ENABLED", "QueryDepthLimit": 0, "ResolverCountLimit": 0, "XrayEnabled": false,
				"OwnerContact": "", // https://github.com/go-to-k/cdkd/blob/8ee42359/tests/integration/appsync/verify.sh#L485
			}),
		mapped.Facet{Properties: []string{variables}, Defaults: doc{variables: doc{}}, Put: r.Step("PutGraphqlApiEnvironmentVariables", variables)},
	)
}

// immutable returns an update step that fails if the given property has changed. It is for a property that AWS can't update, although
// changing it does not replace the resource either. Omitting the property and setting it to defaultValue count as the same.
func immutable(property, defaultValue string) mapped.Facet {
	return mapped.Facet{Properties: []string{property}, Created: true, Put: func(_ context.Context, c *call) error {
		if cmp.Or(c.Text(property), defaultValue) == cmp.Or(mapped.Text(c.Previous, property), defaultValue) {
			return nil
		}
		return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", Message: property + " of an API can't be changed: give the API another logical ID"}
	}}
}

// apiSchema returns the provider for GraphQL schemas. It waits until the schema has been processed, even with --no-wait. Resolvers need
// the schema's types, and AppSync reports schema errors only when processing ends. A schema is deleted only together with its API.
func apiSchema() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::AppSync::GraphQLSchema", Identity: sdk.ByPut, Fixed: "ApiId", Sending: fetch,
		Create: "StartSchemaCreation", Get: "GetSchemaCreationStatus",
		ID: "{ApiId}", Key: mapped.Templates{"apiId": "{id}"}, Attributes: mapped.Templates{"Id": "{id}GraphQLSchema"},
	}
	k := r.Kind(r.Update("StartSchemaCreation", "Definition DefinitionS3Location", nil))
	k.Delete = func(context.Context, *call) error { return nil }
	k.Stable = func(ctx context.Context, c *call) (sdk.Level, error) {
		s, err := r.Describe(ctx, c)
		switch state := mapped.Text(s, "status"); state {
		case "SUCCESS", "ACTIVE":
			return sdk.Settled, nil
		case "FAILED":
			err = mapped.Failed(state, mapped.Text(s, "details"))
		}
		return sdk.NotYet, err
	}
	return k
}

func apiKey() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::AppSync::ApiKey", Identity: sdk.ByMark, Marked: "Description", Fixed: "ApiId",
		Create: "CreateApiKey", At: "apiKey", Delete: "DeleteApiKey", List: "ListApiKeys", Items: "apiKeys",
		ID: "{0,ApiId}|{.id}", Key: mapped.Templates{"apiId": "{0,ApiId}", "id": "{1}"},
		Attributes: mapped.Templates{"ApiKey": "{1}", "ApiKeyId": "{1}", "Arn": "{arn:appsync}:apis/{0}/apikeys/{1}"},
	}
	update := r.Update("UpdateApiKey", "Description Expires", doc{"Description": ""})
	put := update.Put
	update.Put = func(ctx context.Context, c *call) error {
		err := put(ctx, c)
		if !c.Undoing || awscall.Code(err) != "ApiKeyValidityOutOfBoundsException" {
			return err
		}

		// A key must stay valid for at least a day, so the renewal of a key that was about to expire can't be reverted
		// (https://github.com/aws/aws-emulator-evaluation-suite/blob/4df2823b/behavioral/appsync/check_op_contract_update_api_key.py).
		c.Warn("the API key keeps its new expiry, because AppSync no longer accepts the earlier one")
		c.Irreversible("Expires")
		c.Properties["Expires"] = c.Previous["Expires"]
		return put(ctx, c)
	}
	return r.Kind(update, r.Whole(update))
}

func dataSource() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::AppSync::DataSource", Fixed: "ApiId Name",
		Create: "CreateDataSource", Get: "GetDataSource", At: "dataSource", Delete: "DeleteDataSource",
		ID: "{ApiId}|{Name}", Key: mapped.Templates{"apiId": "{0}", "name": "{1}"},
		Attributes: mapped.Templates{"DataSourceArn": "{.dataSourceArn}", "Name": "{1}"},
	}
	return r.Kind(r.Update("UpdateDataSource", "Description DynamoDBConfig ElasticsearchConfig EventBridgeConfig HttpConfig LambdaConfig MetricsConfig "+
		"OpenSearchServiceConfig RelationalDatabaseConfig ServiceRoleArn Type", doc{"Description": "", "MetricsConfig": "DISABLED"}))
}

// logic lists the properties that AppSync resolvers and AppSync functions have in common, separated by spaces.
const logic = "Code CodeS3Location DataSourceName MaxBatchSize RequestMappingTemplate RequestMappingTemplateS3Location ResponseMappingTemplate " +
	"ResponseMappingTemplateS3Location Runtime SyncConfig"

func resolver() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::AppSync::Resolver", Fixed: "ApiId TypeName FieldName", Sending: fetch,
		Create: "CreateResolver", Get: "GetResolver", At: "resolver", Delete: "DeleteResolver",
		ID: "{ApiId}|{TypeName}|{FieldName}", Key: mapped.Templates{"apiId": "{0}", "typeName": "{1}", "fieldName": "{2}"},
		Attributes: mapped.Templates{"ResolverArn": "{.resolverArn}", "TypeName": "{1}", "FieldName": "{2}"},
	}
	return r.Kind(r.Update("UpdateResolver", logic+" CachingConfig Kind MetricsConfig PipelineConfig", doc{"Kind": "UNIT", "MaxBatchSize": 0, "MetricsConfig": "DISABLED"}))
}

func function() mapped.Kind {
	r := &mapped.Resource{
		Type: "AWS::AppSync::FunctionConfiguration", Identity: sdk.ByMark, Marked: "Description", Fixed: "ApiId", Sending: fetch,
		Create: "CreateFunction", Get: "GetFunction", At: "functionConfiguration", Delete: "DeleteFunction", List: "ListFunctions", Items: "functions",
		ID: "{.functionArn}", Key: mapped.Templates{"apiId": "{ApiId}"},
		KeyOf: func(arn string) doc {
			// The ARN has the form …:apis/{API ID}/functions/{function ID}.
			parts := sdk.Models(strings.Split(arn, "/"))
			return doc{"apiId": mapped.Text(parts, "1"), "functionId": mapped.Text(parts, "3")}
		},
		Attributes: mapped.Templates{"FunctionArn": "{id}", "FunctionId": "{.functionId}", "Name": "{.name}", "DataSourceName": "{.dataSourceName}"},
	}
	update := r.Update("UpdateFunction", logic+" Description FunctionVersion Name", doc{"Description": "", "MaxBatchSize": 0})
	return r.Kind(update, r.Whole(update))
}

// fetch replaces each S3 location in the input with the object's content. Inline content takes precedence.
func fetch(ctx context.Context, c *call, in doc) (err error) {
	for _, name := range []string{"Code", "Definition", "RequestMappingTemplate", "ResponseMappingTemplate"} {
		address := mapped.Text(in, name+"S3Location")
		delete(in, name+"S3Location")
		if address == "" || in[name] != nil {
			continue
		}
		path, ok := strings.CutPrefix(address, "s3://")
		bucket, key, _ := strings.Cut(path, "/")
		if !ok || key == "" {
			return sdk.Invalid(name + "S3Location is not like s3://bucket/key")
		}
		if in[name], err = mapped.Fetch(ctx, c, doc{"Bucket": bucket, "Key": key}); err != nil {
			return err
		}
	}
	return nil
}
