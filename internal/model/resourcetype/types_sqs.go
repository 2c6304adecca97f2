package resourcetype

var sqsTypes = []Facts{
	{
		Type:       "AWS::SQS::Queue",
		Name:       NameRule{Property: "QueueName", MaxLen: 80, FifoProperty: "FifoQueue"},
		Safeguards: []Safeguard{retention("MessageRetentionPeriod", "345600")},
		Removals: []Removal{{Source: followed("sqs-queue"), Resets: values{
			"ContentBasedDeduplication": false, "DeduplicationScope": "queue", "DelaySeconds": 0, "FifoThroughputLimit": "perQueue",
			"KmsDataKeyReusePeriodSeconds": 300, "MaximumMessageSize": 1048576, "MessageRetentionPeriod": 345600, "ReceiveMessageWaitTimeSeconds": 0,
			"SqsManagedSseEnabled": true, "VisibilityTimeout": 30,
		}}},
		NotReadBack: []Unverified{
			{"MessageRetentionPeriod", "SQS takes up to 15 minutes to apply it"},
			{"KmsDataKeyReusePeriodSeconds SqsManagedSseEnabled", ignored},
		},
		AllSettersListed: true,
	},
	{Type: "AWS::SQS::QueueInlinePolicy", Slots: []Slot{{Kind: queuePolicy, On: "Queue", Global: true}}},
	{
		Type:              "AWS::SQS::QueuePolicy",
		IDFrom:            []string{"0Queues"},
		Slots:             []Slot{{Kind: queuePolicy, On: "Queues", Global: true}},
		RecreatedOnExport: true,
	},
}
