package resourcetype

var apigatewayTypes = []Facts{
	{
		Type: "AWS::ApiGateway::Account",
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/update_account_invalid_role_arn_fails").about(roleError),
			recordedStack("cloudformation/resources/test_apigateway.py#L429").about("a delete leaves the role"),
		},
		// The CDK adds the same logging role to every stack that needs it.
		Slots:    []Slot{{On: "CloudWatchRoleArn", Shared: true}},
		Identity: Identity{IsRegionSetting: true, FromRef: apiAccountID},
	},
	{Type: "AWS::ApiGateway::ApiKey", Removals: []Removal{{Source: measuredRemovals, Kept: "Enabled"}}},
	{
		Type:     "AWS::ApiGateway::Authorizer",
		UniqueBy: []string{"Name", "RestApiId"},
		Removals: []Removal{
			{Source: comparedAt("083234db", "src/provisioning/providers/apigateway/authorizer.ts"), Kept: "AuthorizerUri"},
			{Source: unknown, Kept: "AuthorizerResultTtlInSeconds"},
		},
	},
	{Type: "AWS::ApiGateway::BasePathMapping", Ref: basePathMappingRef},
	{
		Type:         "AWS::ApiGateway::Deployment",
		IDAttributes: []string{"DeploymentId"},
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/concurrent_deployment_creation_conflict").about("the error for concurrent deployments"),
		},
		HashedLogicalID: true,
		FreeToKeep:      true,
	},
	{Type: "AWS::ApiGateway::GatewayResponse", PublishedBy: "AWS::ApiGateway::Deployment"},
	{
		Type:        "AWS::ApiGateway::Method",
		PublishedBy: "AWS::ApiGateway::Deployment",
		IDFrom:      []string{"RestApiId", "ResourceId", "HttpMethod"},
		Removals: []Removal{{
			Source: Source{Documentation, "the handler may delete and put a method, but not patch it", registry, true},
			Resets: values{"ApiKeyRequired": false, "AuthorizationType": "NONE"},
		}},
	},
	{
		Type: "AWS::ApiGateway::Model",
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/op_contract_delete_model").about(inUseError),
		},
	},
	{
		Type:     "AWS::ApiGateway::RequestValidator",
		Removals: []Removal{{Source: removal, Resets: values{"ValidateRequestBody": false, "ValidateRequestParameters": false}}},
	},
	{
		Type:        "AWS::ApiGateway::Resource",
		UniqueBy:    []string{"PathPart", "ParentId", "RestApiId"},
		PublishedBy: "AWS::ApiGateway::Deployment",
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/concurrent_duplicate_resource_creation_exactly_one_wins").about(nameTakenError),
		},
	},
	{
		Type:         "AWS::ApiGateway::RestApi",
		SharesID:     true,
		IDAttributes: []string{"RestApiId"},
		// A policy denies every caller whom it does not allow. Without one, anybody can call a method that has no authorizer:
		// https://docs.aws.amazon.com/apigateway/latest/developerguide/apigateway-authorization-flow.html
		Access: Access{OpenWithout: "Policy"},
		Removals: []Removal{
			{
				Source: comparedAt("69bf8f69", "src/provisioning/providers/apigateway/rest-api.ts"),
				Kept:   "ApiKeySourceType DisableExecuteApiEndpoint",
				Resets: values{"EndpointConfiguration": Described("EDGE, unless the API is private")},
			},
			{Source: unknown, Kept: "SecurityPolicy " + under("EndpointConfiguration", "IpAddressType Types")},
			{Source: measuredRemovals, Kept: "Name"},
		},
		NotReadBack: []Unverified{{"EndpointAccessMode EndpointConfiguration SecurityPolicy", background}},
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/delete_rest_api_twice_not_found").about(notFoundError),
		},
		Console: ConsolePage{Path: "apigateway/main/apis/{id}/resources?region={region}"},
	},
	{
		Type:    "AWS::ApiGateway::Stage",
		IDFrom:  []string{"StageName"},
		IDScope: "RestApiId",
		Removals: []Removal{
			{Source: reported(roadmap + "2231"), Kept: "CacheClusterEnabled MethodSettings.*.CachingEnabled"},
			{Source: unknown, Kept: "TracingEnabled " + under("CanarySetting", "PercentTraffic UseStageCache") + " " +
				under("MethodSettings.*", "CacheDataEncrypted CacheTtlInSeconds DataTraceEnabled LoggingLevel MetricsEnabled ThrottlingBurstLimit ThrottlingRateLimit")},
			{Source: measuredRemovals, Kept: "CacheClusterSize"},
		},
		NotReadBack:    []Unverified{{"CacheClusterSize", ignored}},
		StabilizesLate: func(w Write) bool { return isOn(w.Properties["CacheClusterEnabled"]) },
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/update_stage_patch_variables").about("the patch that sets a variable"),
		},
	},
	{
		Type: "AWS::ApiGateway::UsagePlan",
		Removals: []Removal{
			{Source: unknown, Kept: "Quota.Offset " + under("Throttle ApiStages.*.Throttle.*", "BurstLimit RateLimit")},
		},
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/usage_plan_key_throttle_override_window").about("the patch that throttles a method"),
		},
	},
	{
		Type:     "AWS::ApiGateway::UsagePlanKey",
		UniqueBy: []string{"KeyId", "UsagePlanId"},
		ComparedWith: []Source{
			recorded("4df2823b", "apigateway/concurrent_delete_usage_plan_key_double_delete_rejected").about(notFoundError),
		},
	},
	{
		Type:         "AWS::ApiGatewayV2::Api",
		IDAttributes: []string{"ApiId"},
		Removals: []Removal{
			{
				Source: comparedAt("096acec1", "src/provisioning/providers/apigatewayv2/api.ts"),
				Kept:   "ApiKeySelectionExpression DisableExecuteApiEndpoint IpAddressType RouteSelectionExpression",
			},
			{Source: unknown, Kept: "DisableSchemaValidation"},
		},
		NotReadBack: []Unverified{{"DisableSchemaValidation", ignored}},
		Attribute:   apiAttribute,
	},
	{Type: "AWS::ApiGatewayV2::ApiGatewayManagedOverrides", Slots: []Slot{{On: "ApiId"}}},
	{Type: "AWS::ApiGatewayV2::Authorizer", IDAttributes: []string{"AuthorizerId"}},
	{Type: "AWS::ApiGatewayV2::Deployment", HashedLogicalID: true, FreeToKeep: true},
	{
		Type: "AWS::ApiGatewayV2::Integration",
		Removals: []Removal{
			{Source: removal, Resets: values{"ConnectionType": "INTERNET"}},
			{
				Source: comparedAt("984ce09e", "src/provisioning/providers/apigatewayv2/integration.ts"),
				Kept:   "ContentHandlingStrategy PassthroughBehavior PayloadFormatVersion TimeoutInMillis",
			},
		},
	},
	{
		Type:        "AWS::ApiGatewayV2::Route",
		PublishedBy: "AWS::ApiGatewayV2::Deployment",
		UniqueBy:    []string{"RouteKey", "ApiId"},
		Removals: []Removal{
			{Source: reported(roadmap + "2184"), Kept: "AuthorizationType"},
			{Source: comparedAt("94b1afa0", "src/provisioning/providers/apigatewayv2/route.ts"), Kept: "ApiKeyRequired"},
		},
	},
	{
		Type:    "AWS::ApiGatewayV2::Stage",
		IDFrom:  []string{"StageName"},
		IDScope: "ApiId",
		Removals: []Removal{
			{
				Source: comparedAt("984ce09e", "src/provisioning/providers/apigatewayv2/stage.ts"),
				Kept:   "DefaultRouteSettings Description", Resets: values{"AutoDeploy": false},
			},
			{
				Source: unknown,
				Kept:   under("DefaultRouteSettings", "DataTraceEnabled DetailedMetricsEnabled LoggingLevel ThrottlingBurstLimit ThrottlingRateLimit"),
			},
		},
		NotReadBack: []Unverified{{"DataTraceEnabled DeploymentId LoggingLevel", ignored}},
	},
}
