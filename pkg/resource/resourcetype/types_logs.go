package resourcetype

var logsTypes = []Facts{
	{Type: "AWS::Logs::AccountPolicy", Slots: []Slot{{On: "PolicyName PolicyType"}}},
	{
		Type:       "AWS::Logs::LogGroup",
		Name:       NameRule{Property: "LogGroupName", MaxLen: 512, Prefix: "/cdkd/"},
		ARN:        ARN{"Arn", "logs", "log-group:{id}:*"},
		MaxARNLen:  256, // https://docs.aws.amazon.com/step-functions/latest/apireference/API_CloudWatchLogsLogGroup.html
		Safeguards: []Safeguard{retention("RetentionInDays", Unlimited), protection("DeletionProtectionEnabled", "false", "true")},
		Removals: []Removal{
			{Source: schemaDefault, Resets: values{"BearerTokenAuthenticationEnabled": false, "DeletionProtectionEnabled": false}},
		},
		AllSettersListed: true,
		Attribute:        logGroupAttribute,
		Console:          ConsolePage{Path: "cloudwatch/home?region={region}#logsV2:log-groups/log-group/{id}", Recode: []string{"%", "$25"}},
	},
	{Type: "AWS::Logs::MetricFilter", Slots: []Slot{{On: "LogGroupName FilterName"}}},
	{Type: "AWS::Logs::ResourcePolicy", Quota: 10, Slots: []Slot{{On: "PolicyName"}}},
	{Type: "AWS::Logs::StorageTierPolicy", Slots: []Slot{{}}},
	{Type: "AWS::Logs::SubscriptionFilter", Slots: []Slot{{On: "LogGroupName FilterName"}}},
	{Type: "AWS::Logs::Transformer", Slots: []Slot{{On: "LogGroupIdentifier"}}},
}
