package resourcetype

var dynamodbTypes = []Facts{
	{
		Type:       "AWS::DynamoDB::GlobalTable",
		SameAs:     "AWS::DynamoDB::Table",
		Name:       NameRule{Property: "TableName", MaxLen: 255},
		SharesID:   true,
		ARN:        ARN{"Arn", "dynamodb", "table/{id}"},
		Safeguards: append(tableSafeguards("Replicas.*."), part("Replicas.*.Region", "replica in")),
		ReplacedOnChange: []string{
			"KeySchema", "LocalSecondaryIndexes", "LocalSecondaryIndexes/*/IndexName", "LocalSecondaryIndexes/*/KeySchema",
			"LocalSecondaryIndexes/*/Projection",
		},
		// Slipway does not send these fields to DynamoDB. Some configure provisioned capacity, which another service scales. The others
		// configure replicas in other accounts.
		Unsent: []string{
			"GlobalSecondaryIndexes.ReadProvisionedThroughputSettings", "GlobalSecondaryIndexes.WriteProvisionedThroughputSettings",
			"Replicas.DisassociationProtectionEnabled", "Replicas.GlobalSecondaryIndexes.ReadProvisionedThroughputSettings",
			"Replicas.GlobalTableSettingsReplicationMode", "Replicas.ReadProvisionedThroughputSettings",
		},
		Removals:    []Removal{{Source: documentedDefault("dynamodb-globaltable"), Resets: values{"BillingMode": "PROVISIONED"}}},
		NotReadBack: tableNotReadBack,
		ComparedWith: []Source{
			recorded("4df2823b", "dynamodb/global_table_lifecycle_create_describe_update").about("the errors and states while a replica is added"),
		},
		Console:          ConsolePage{Path: "dynamodbv2/home?region={region}#table?name={id}"},
		HasIndexesAndTTL: true,
		HasReplicas:      true,
		ReplacedByValue:  []ValueRule{{"AttributeDefinitions", IfRetyped}},
	},
	{
		Type:       "AWS::DynamoDB::Table",
		Name:       NameRule{Property: "TableName", MaxLen: 255},
		ARN:        ARN{"Arn", "dynamodb", "table/{id}"},
		Safeguards: tableSafeguards(""),
		ReplacedOnChange: []string{
			"KeySchema", "LocalSecondaryIndexes", "LocalSecondaryIndexes/*/IndexName", "LocalSecondaryIndexes/*/KeySchema",
			"LocalSecondaryIndexes/*/Projection",
		},
		Removals: []Removal{
			{Source: compared("dynamodb-table", 1355), Resets: values{"BillingMode": "PROVISIONED"}},
			{
				Source: comparedAt("8416f848", "src/provisioning/providers/dynamodb-table/update-settings.ts").ofAPIOnly().
					about("CloudFormation turns it off, but keeping it is safer"),
				Kept: "DeletionProtectionEnabled",
			},
			{Source: ackController, Kept: "WarmThroughput"},
			{
				Source: measuredIn("8d081faeba", "2026-12-05-7680-dynamodb-pitr-period-removal"),
				Resets: values{"PointInTimeRecoverySpecification.RecoveryPeriodInDays": 35},
			},
			{
				Source: measuredIn("fedae6083e", "2026-12-05-7686-dynamodb-kinesis-precision-removal"),
				Resets: values{"KinesisStreamSpecification.ApproximateCreationDateTimePrecision": "MILLISECOND"},
			},
			{Source: measuredRemovals.ofAPIOnly().about("CloudFormation resets it, but keeping it is safer"), Kept: "PointInTimeRecoverySpecification TableClass"},
		},
		NotReadBack: tableNotReadBack,
		ComparedWith: []Source{
			ackController.about("changes of the Kinesis destination"),
		},
		Quota: 2500,
		InitiallyUnset: []string{
			"KinesisStreamSpecification", "PointInTimeRecoverySpecification", "ResourcePolicy", "TimeToLiveSpecification",
		},
		AllSettersListed: true,
		Console:          ConsolePage{Path: "dynamodbv2/home?region={region}#table?name={id}"},
		HasIndexesAndTTL: true,
		ReplacedByValue:  []ValueRule{{"AttributeDefinitions", IfRetyped}, {"LocalSecondaryIndexes", IfChanged}},
	},
}

func tableSafeguards(regional string) []Safeguard {
	const recovery = "PointInTimeRecoverySpecification."
	return []Safeguard{
		part("GlobalSecondaryIndexes.*.IndexName", "global secondary index"),
		part("StreamSpecification.StreamViewType", "stream of type"),
		expirySwitch("TimeToLiveSpecification.Enabled", "the time to live of its items"),
		protection(regional+"DeletionProtectionEnabled", "false", "true"),
		protection(regional+recovery+"PointInTimeRecoveryEnabled", "false", "true"),
		retention(regional+recovery+"RecoveryPeriodInDays", "35"),
	}
}

var ackController = Source{Peer, "the ACK controller's measurements", "https://github.com/aws-controllers-k8s/dynamodb-controller/tree/HEAD/docs/api-quirks", false}

var tableNotReadBack = []Unverified{
	{"SSESpecification WarmThroughput", background},
	{"ProvisionedThroughput", scaled},
	{"AttributeDefinitions Mode RecoveryPeriodInDays TimeToLiveSpecification", ignored},
}
