package resourcetype

var sqsTypes = []Facts{
	{
		Type:       "AWS::SQS::Queue",
		Lingers:    true,
		NoBackups:  true,
		Name:       NameRule{Property: "QueueName", MaxLen: 80, FifoProperty: "FifoQueue"},
		Safeguards: []Safeguard{retention("MessageRetentionPeriod", "345600")},
		Removals: []Removal{
			{
				Source: recordedStack("sqs/resource_providers/test_aws_sqs_queue.py#L216"),
				Kept:   "DeduplicationScope FifoThroughputLimit SqsManagedSseEnabled",
				Resets: values{
					"ContentBasedDeduplication": false, "DelaySeconds": 0, "MaximumMessageSize": 262144, "MessageRetentionPeriod": 345600,
					"ReceiveMessageWaitTimeSeconds": 0, "VisibilityTimeout": 30,
					"KmsMasterKeyId": Described("none (SQS encrypts with its own key, unless SqsManagedSseEnabled is false)"),
				},
			},
			{Source: documentedDefault("sqs-queue"), Resets: values{"KmsDataKeyReusePeriodSeconds": 300}},
		},
		NotReadBack: []Unverified{
			{"MessageRetentionPeriod", "SQS takes up to 15 minutes to apply it"},
			{"KmsDataKeyReusePeriodSeconds SqsManagedSseEnabled", ignored},
		},
		AllSettersListed: true,
		Attribute:        queueAttribute,
		Console:          ConsolePage{Path: "sqs/v3/home?region={region}#/queues/{id}"},
		Identity:         Identity{IsQueueURL: true, Contains: "://"},
	},
	{Type: "AWS::SQS::QueueInlinePolicy", Slots: []Slot{{Kind: queuePolicy, On: "Queue", Global: true}}},
	{
		Type:              "AWS::SQS::QueuePolicy",
		IDFrom:            []string{"0Queues"},
		Slots:             []Slot{{Kind: queuePolicy, On: "Queues", Global: true}},
		RecreatedOnExport: true,
	},
}
