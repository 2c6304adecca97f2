package resourcetype

var lambdaTypes = []Facts{
	{
		Type:               "AWS::Lambda::Alias",
		Invoked:            AsFunction,
		UniqueBy:           []string{"Name", "FunctionName"},
		ARNIsOfPart:        true,
		NotReadBack:        []Unverified{{"ProvisionedConcurrencyConfig", scaled}},
		Policies:           Policies{ShiftsTraffic: true},
		UpdateSwitchesCode: true,
	},
	// The handler fails without a name, although the schema does not require one. The schema's 140 characters are for the ARN, and Lambda
	// accepts 64 (https://github.com/go-to-k/cdkd/blob/220776f9/src/provisioning/resource-name.ts).
	{Type: "AWS::Lambda::CapacityProvider", Name: NameRule{Property: "CapacityProviderName", MaxLen: 64}},
	{
		Type:        "AWS::Lambda::EventInvokeConfig",
		IDFrom:      []string{"FunctionName", "Qualifier"},
		Slots:       []Slot{{On: "FunctionName Qualifier"}},
		SharesID:    true,
		ARNIsOfPart: true,
		Removals: []Removal{
			{Source: replaces("PutFunctionEventInvokeConfig", "lambda/latest/api").ofAPIOnly(), Resets: values{
				"MaximumEventAgeInSeconds": 21600, "MaximumRetryAttempts": 2,
			}},
		},
	},
	{
		Type:           "AWS::Lambda::EventSourceMapping",
		UniqueBy:       []string{"EventSourceArn", "FunctionName", "Topics", "Queues", "AmazonManagedKafkaEventSourceConfig", "DocumentDBEventSourceConfig"},
		IDAttributes:   []string{"Id"},
		StabilizesLate: everyWrite,
		ReplacedOnChange: []string{
			"AmazonManagedKafkaEventSourceConfig/ConsumerGroupId", "SelfManagedKafkaEventSourceConfig/ConsumerGroupId",
		},
		Removals: []Removal{
			{Source: documentedDefault("lambda-eventsourcemapping"), Resets: values{
				"MaximumBatchingWindowInSeconds": 0, "MaximumRecordAgeInSeconds": -1, "MaximumRetryAttempts": -1, "ParallelizationFactor": 1,
			}},
			{Source: comparedAt("1dd545fa", "src/provisioning/providers/lambda-eventsource/update.ts"), Resets: values{
				"BatchSize": Described("10 for a queue, otherwise 100"), "BisectBatchOnFunctionError": false, "Enabled": true,
			}},
			{Source: unknown, Kept: "TumblingWindowInSeconds"},
		},
		Network: Network{InvokesAtOnce: true},
	},
	{
		Type: "AWS::Lambda::Function",
		Name: NameRule{Property: "FunctionName", MaxLen: 64},
		ARN:  ARN{"Arn", "lambda", "function:{id}"},
		Removals: []Removal{
			{Source: documentedDefault("lambda-function"), Resets: values{
				"Architectures": []any{"x86_64"}, "EphemeralStorage": values{"Size": 512}, "MemorySize": 128, "Timeout": 3,
			}},
			{Source: reported("serverless/serverless/pull/11576"), Resets: values{"SnapStart": values{"ApplyOn": "None"}}},
			{Source: reported("aws/aws-cdk/issues/28526"), Resets: values{"TracingConfig": values{"Mode": "PassThrough"}}},
			{Source: removal, Resets: values{"LoggingConfig": Described("text in the default log group"), "RecursiveLoop": "Terminate"}},
			{Source: unknown, Kept: "RuntimeManagementConfig"},
		},
		StabilizesLate:     func(w Write) bool { return w.Creates || w.Replaces },
		FailsLate:          functionFailsLate,
		AllSettersListed:   true,
		Console:            ConsolePage{Path: "lambda/home?region={region}#/functions/{id}"},
		NoSideEffects:      []string{"Code"},
		IsFunction:         true,
		Invoked:            AsFunction,
		ReplacedByValue:    []ValueRule{{"DurableConfig", IfAddedOrRemoved}},
		UpdateSwitchesCode: true,
		Network:            Network{CreatedWithoutRoutes: true},
	},
	{
		Type:         "AWS::Lambda::LayerVersion",
		Name:         NameRule{Property: "LayerName", MaxLen: 140},
		IDAttributes: []string{"LayerVersionArn"},
		ARNIsOfPart:  true,
		FreeToKeep:   true,
	},
	{Type: "AWS::Lambda::LayerVersionPermission", Access: Access{Grants: "use of a layer", Grantee: "Principal"}},
	{Type: "AWS::Lambda::Permission", Access: Access{Form: FunctionPermission}},
	{Type: "AWS::Lambda::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{
		Type:     "AWS::Lambda::Url",
		Removals: []Removal{{Source: measuredRemovals, Kept: "InvokeMode"}},
		Slots:    []Slot{{On: "TargetFunctionArn Qualifier?"}},
		Network:  Network{CreatedWithoutRoutes: true},
	},
	{
		Type:            "AWS::Lambda::Version",
		Contested:       "FunctionName",
		IDAttributes:    []string{"FunctionArn"},
		ARNIsOfPart:     true,
		HashedLogicalID: true,
		FreeToKeep:      true,
		BilledWith:      "ProvisionedConcurrencyConfig",
	},
}

// functionFailsLate reports whether a new function can end up in the Failed state. A function is Pending while Lambda creates its network
// interfaces or optimizes its image (https://docs.aws.amazon.com/lambda/latest/dg/functions-states.html). The result is always true for a
// replacement, because the replacement takes over the old function's traffic.
func functionFailsLate(w Write) bool {
	code, _ := w.Properties["Code"].(map[string]any)
	return w.Replaces || w.Creates && (w.Properties["VpcConfig"] != nil || code["ImageUri"] != nil)
}
