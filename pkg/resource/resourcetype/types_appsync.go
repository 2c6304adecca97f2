package resourcetype

var appsyncTypes = []Facts{
	{
		Type:           "AWS::AppSync::ApiKey",
		RefIsAttribute: true,
		NotReadBack:    []Unverified{{"Expires", "AppSync rounds it down to the hour"}},
		// SAM sets ApiKeyId: https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-resource-appsync-apikey.html
		DocumentedInputs: []string{"ApiKeyId"},
		IDEndsWithSecret: true,
	},
	{Type: "AWS::AppSync::ChannelNamespace", UniqueBy: []string{"Name", "ApiId"}},
	{
		Type:           "AWS::AppSync::DataSource",
		UniqueBy:       []string{"Name", "ApiId"},
		IDFrom:         []string{"ApiId", "Name"},
		RefIsAttribute: true,
		Removals:       []Removal{{Source: appsyncReplaces, Resets: values{"MetricsConfig": "DISABLED"}}},
		ComparedWith: []Source{
			recorded("4df2823b", "appsync/delete_data_source_referenced_by_resolver_rejected").about(inUseError),
		},
	},
	{
		Type:     "AWS::AppSync::FunctionConfiguration",
		Removals: []Removal{{Source: appsyncReplaces, Resets: values{"MaxBatchSize": 0}}},
		ComparedWith: []Source{
			recorded("4df2823b", "appsync/delete_function_referenced_by_pipeline_resolver_fails").about(inUseError),
		},
	},
	{
		Type:           "AWS::AppSync::GraphQLApi",
		RefIsAttribute: true,
		IDAttributes:   []string{"ApiId"},
		ARN:            ARN{"Arn", "appsync", "apis/{id}"},
		Removals: []Removal{
			{Source: documentedDefault("appsync-graphqlapi"), Resets: values{"IntrospectionConfig": "ENABLED", "QueryDepthLimit": 0, "ResolverCountLimit": 0}},
			{Source: unknown, Kept: "XrayEnabled"},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "appsync__cloudformation/cfn_appsync_graphql_api_in_place_update_serves_query_then_not_found").
				about("the defaults of ApiType and Visibility"),
		},
		Identity: Identity{FromRef: graphQLAPIID},
		// Measured on 2026-09-18: https://github.com/go-to-k/cdkd/issues/3424
		ImportMayFail: true,
	},
	{
		Type:             "AWS::AppSync::GraphQLSchema",
		ReplacedOnChange: []string{"ApiId"},
		IDFrom:           []string{"ApiId"},
		RefIsAttribute:   true,
		ComparedWith: []Source{
			recorded("4df2823b", "appsync/start_schema_creation_conflict_in_progress").about("the error for concurrent changes"),
		},
		Slots: []Slot{{On: "ApiId"}},
		// A create only uploads the definition.
		RecreatedOnExport: true,
	},
	{
		Type:           "AWS::AppSync::Resolver",
		UniqueBy:       []string{"FieldName", "TypeName", "ApiId"},
		IDFrom:         []string{"ApiId", "TypeName", "FieldName"},
		RefIsAttribute: true,
		Removals: []Removal{
			{Source: appsyncReplaces, Resets: values{"Kind": "UNIT", "MaxBatchSize": 0, "MetricsConfig": "DISABLED"}},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "appsync/create_duplicate_resolver_fails").about(nameTakenError),
		},
	},
}

// appsyncReplaces is the evidence that an AppSync update resets every setting that the request omits. This was measured for a resolver's
// MetricsConfig. It is assumed for other AppSync resources too, because their update calls also take the whole definition.
var appsyncReplaces = Source{Peer, "AppSync's update clears what it is not sent (measured for a resolver)", compared("appsync", 1948).URL, false}
