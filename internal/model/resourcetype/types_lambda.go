package resourcetype

var lambdaTypes = []Facts{
	{Type: "AWS::Lambda::Alias", ARNIsOfPart: true, NotReadBack: []Unverified{{"ProvisionedConcurrencyConfig", scaled}}},
	{Type: "AWS::Lambda::EventInvokeConfig", IDFrom: []string{"FunctionName", "Qualifier"}, Slots: []Slot{{On: "FunctionName Qualifier"}}},
	{
		Type:         "AWS::Lambda::EventSourceMapping",
		IDAttributes: []string{"Id"},
		ReplacedOnChange: []string{
			"AmazonManagedKafkaEventSourceConfig/ConsumerGroupId", "SelfManagedKafkaEventSourceConfig/ConsumerGroupId",
		},
		Removals: []Removal{
			{Source: followed("lambda-eventsource"), Kept: "BatchSize", Resets: values{
				"MaximumBatchingWindowInSeconds": 0, "MaximumRecordAgeInSeconds": -1, "MaximumRetryAttempts": -1, "ParallelizationFactor": 1,
				"TumblingWindowInSeconds": 0,
			}},
			{Source: unknown, Kept: "BisectBatchOnFunctionError Enabled"},
		},
	},
	{
		Type: "AWS::Lambda::Function",
		Name: NameRule{Property: "FunctionName", MaxLen: 64},
		ARN:  ARN{"Arn", "lambda", "function:{id}"},
		Removals: []Removal{
			{Source: followed("lambda-function"), Resets: values{
				"Architectures": []any{"x86_64"}, "EphemeralStorage": values{"Size": 512}, "LoggingConfig": Described("text in the default log group"),
				"MemorySize": 128, "SnapStart": values{"ApplyOn": "None"}, "Timeout": 3, "TracingConfig": values{"Mode": "PassThrough"},
			}},
			{Source: removal, Resets: values{"RecursiveLoop": "Terminate"}},
			{Source: unknown, Kept: "RuntimeManagementConfig"},
		},
		FailsLate:        functionFailsLate,
		AllSettersListed: true,
	},
	{
		Type:         "AWS::Lambda::LayerVersion",
		Name:         NameRule{Property: "LayerName", MaxLen: 140},
		IDAttributes: []string{"LayerVersionArn"},
		ARNIsOfPart:  true,
	},
	{Type: "AWS::Lambda::ResourcePolicy", Slots: []Slot{{On: "ResourceArn"}}},
	{
		Type:     "AWS::Lambda::Url",
		Removals: []Removal{{Source: followed("lambda-url"), Resets: values{"InvokeMode": "BUFFERED"}}},
		Slots:    []Slot{{On: "TargetFunctionArn Qualifier?"}},
	},
	{Type: "AWS::Lambda::Version", IDAttributes: []string{"FunctionArn"}, ARNIsOfPart: true},
}

// functionFailsLate reports whether a new function can end as Failed. It is Pending while Lambda creates its network interfaces or optimizes
// its image (https://docs.aws.amazon.com/lambda/latest/dg/functions-states.html). A replacement gets the traffic of the old function.
func functionFailsLate(w Write) bool {
	code, _ := w.Properties["Code"].(map[string]any)
	return w.Replaces || w.Creates && (w.Properties["VpcConfig"] != nil || code["ImageUri"] != nil)
}
