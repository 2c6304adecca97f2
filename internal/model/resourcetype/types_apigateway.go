package resourcetype

var apigatewayTypes = []Facts{
	{
		Type:         "AWS::ApiGateway::Account",
		ComparedWith: []Source{recordings},
		// The CDK adds the same logging role to every stack that needs it.
		Slots: []Slot{{On: "CloudWatchRoleArn", Shared: true}},
	},
	{Type: "AWS::ApiGateway::ApiKey", Removals: []Removal{{Source: schemaDefault, Resets: values{"Enabled": false}}}},
	{Type: "AWS::ApiGateway::Authorizer", Removals: []Removal{{Source: unknown, Kept: "AuthorizerResultTtlInSeconds"}}},
	{Type: "AWS::ApiGateway::Deployment", IDAttributes: []string{"DeploymentId"}, ComparedWith: []Source{recordings}},
	{
		Type:   "AWS::ApiGateway::Method",
		IDFrom: []string{"RestApiId", "ResourceId", "HttpMethod"},
		Removals: []Removal{{
			Source: Source{Documentation, "the handler may delete and put a method, but not patch it", registry, true},
			Resets: values{"ApiKeyRequired": false, "AuthorizationType": "NONE"},
		}},
	},
	{Type: "AWS::ApiGateway::Model", ComparedWith: []Source{recordings}},
	{
		Type:     "AWS::ApiGateway::RequestValidator",
		Removals: []Removal{{Source: removal, Resets: values{"ValidateRequestBody": false, "ValidateRequestParameters": false}}},
	},
	{Type: "AWS::ApiGateway::Resource", ComparedWith: []Source{recordings}},
	{
		Type:         "AWS::ApiGateway::RestApi",
		SharesID:     true,
		IDAttributes: []string{"RestApiId"},
		Removals: []Removal{{Source: unknown, Kept: "ApiKeySourceType DisableExecuteApiEndpoint Name SecurityPolicy " +
			"EndpointConfiguration " + under("EndpointConfiguration", "IpAddressType Types")}},
		NotReadBack:  []Unverified{{"EndpointAccessMode EndpointConfiguration SecurityPolicy", background}},
		ComparedWith: []Source{recordings},
	},
	{
		Type:    "AWS::ApiGateway::Stage",
		IDFrom:  []string{"StageName"},
		IDScope: "RestApiId",
		Removals: []Removal{
			{
				Source: Source{Peer, "a report about CloudFormation", "https://github.com/aws-cloudformation/cloudformation-coverage-roadmap/issues/2231", true},
				Kept:   "CacheClusterEnabled",
			},
			{Source: unknown, Kept: "CacheClusterSize TracingEnabled " + under("CanarySetting", "PercentTraffic UseStageCache")},
			// cdkd removes the entry and adds it again, which leaves the values of a new entry.
			{Source: followed("apigateway"), Resets: values{
				"MethodSettings.*.CacheDataEncrypted": false, "MethodSettings.*.CacheTtlInSeconds": 300, "MethodSettings.*.CachingEnabled": false,
				"MethodSettings.*.DataTraceEnabled": false, "MethodSettings.*.LoggingLevel": "OFF", "MethodSettings.*.MetricsEnabled": false,
				"MethodSettings.*.ThrottlingBurstLimit": Described("no limit of its own"),
				"MethodSettings.*.ThrottlingRateLimit":  Described("no limit of its own"),
			}},
		},
		NotReadBack:  []Unverified{{"CacheClusterSize", ignored}},
		ComparedWith: []Source{recordings},
	},
	{
		Type: "AWS::ApiGateway::UsagePlan",
		Removals: []Removal{
			{Source: unknown, Kept: "Quota.Offset " + under("Throttle ApiStages.*.Throttle.*", "BurstLimit RateLimit")},
		},
		ComparedWith: []Source{recordings},
	},
	{Type: "AWS::ApiGateway::UsagePlanKey", ComparedWith: []Source{recordings}},
	{
		Type:         "AWS::ApiGatewayV2::Api",
		IDAttributes: []string{"ApiId"},
		Removals: []Removal{
			{Source: followed("apigatewayv2"), Kept: "RouteSelectionExpression", Resets: values{
				"ApiKeySelectionExpression": "$request.header.x-api-key", "DisableExecuteApiEndpoint": false, "IpAddressType": "ipv4",
			}},
			{Source: unknown, Kept: "DisableSchemaValidation"},
		},
		NotReadBack: []Unverified{{"DisableSchemaValidation", ignored}},
	},
	{Type: "AWS::ApiGatewayV2::ApiGatewayManagedOverrides", Slots: []Slot{{On: "ApiId"}}},
	{Type: "AWS::ApiGatewayV2::Authorizer", IDAttributes: []string{"AuthorizerId"}},
	{
		Type: "AWS::ApiGatewayV2::Integration",
		Removals: []Removal{
			{Source: followed("apigatewayv2"), Kept: "PayloadFormatVersion"},
			{Source: removal, Resets: values{"ConnectionType": "INTERNET"}},
			{Source: unknown, Kept: "ContentHandlingStrategy PassthroughBehavior TimeoutInMillis"},
		},
	},
	{
		Type: "AWS::ApiGatewayV2::Route",
		Removals: []Removal{
			{Source: followed("apigatewayv2"), Resets: values{"ApiKeyRequired": false, "AuthorizationType": "NONE"}},
		},
	},
	{
		Type:    "AWS::ApiGatewayV2::Stage",
		IDFrom:  []string{"StageName"},
		IDScope: "ApiId",
		Removals: []Removal{{Source: followed("apigatewayv2"), Resets: values{"AutoDeploy": false},
			Kept: "Description DefaultRouteSettings " +
				under("DefaultRouteSettings", "DataTraceEnabled DetailedMetricsEnabled LoggingLevel ThrottlingBurstLimit ThrottlingRateLimit"),
		}},
		NotReadBack: []Unverified{{"DataTraceEnabled DeploymentId LoggingLevel", ignored}},
	},
}
