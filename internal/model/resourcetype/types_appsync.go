package resourcetype

var appsyncTypes = []Facts{
	{Type: "AWS::AppSync::ApiKey", RefIsAttribute: true, NotReadBack: []Unverified{{"Expires", "AppSync rounds it down to the hour"}}},
	{
		Type:           "AWS::AppSync::DataSource",
		IDFrom:         []string{"ApiId", "Name"},
		RefIsAttribute: true,
		Removals:       []Removal{{Source: followed("appsync"), Resets: values{"MetricsConfig": "DISABLED"}}},
		ComparedWith:   []Source{recordings},
	},
	{
		Type:         "AWS::AppSync::FunctionConfiguration",
		Removals:     []Removal{{Source: followed("appsync"), Resets: values{"MaxBatchSize": 0}}},
		ComparedWith: []Source{recordings},
	},
	{
		Type:           "AWS::AppSync::GraphQLApi",
		RefIsAttribute: true,
		IDAttributes:   []string{"ApiId"},
		ARN:            ARN{"Arn", "appsync", "apis/{id}"},
		Removals: []Removal{{Source: followed("appsync"), Kept: "XrayEnabled", Resets: values{
			"IntrospectionConfig": "ENABLED", "QueryDepthLimit": 0, "ResolverCountLimit": 0,
		}}},
		ComparedWith: []Source{recordings},
	},
	{
		Type:             "AWS::AppSync::GraphQLSchema",
		ReplacedOnChange: []string{"ApiId"},
		IDFrom:           []string{"ApiId"},
		RefIsAttribute:   true,
		ComparedWith:     []Source{recordings},
		Slots:            []Slot{{On: "ApiId"}},
	},
	{
		Type:           "AWS::AppSync::Resolver",
		IDFrom:         []string{"ApiId", "TypeName", "FieldName"},
		RefIsAttribute: true,
		Removals: []Removal{
			{Source: followed("appsync"), Resets: values{"Kind": "UNIT", "MaxBatchSize": 0, "MetricsConfig": "DISABLED"}},
		},
		ComparedWith: []Source{recordings},
	},
}
