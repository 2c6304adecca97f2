package resourcetype

var snsTypes = []Facts{
	{
		Type:           "AWS::SNS::Subscription",
		OptionalLookup: "sns:ListSubscriptionsByTopic",
		ARNIsOfPart:    true,
		Removals: []Removal{
			{Source: handler("sns", "aws-sns-subscription"), Resets: values{"RawMessageDelivery": false}},
			{Source: removal, Resets: values{"FilterPolicyScope": "MessageAttributes"}},
		},
		Slots:             []Slot{{On: "TopicArn Protocol Endpoint", Global: true}},
		AttachesTo:        []string{"TopicArn"},
		ShownSlotParts:    2,
		ARNInOtherAccount: true,
	},
	{
		Type:         "AWS::SNS::Topic",
		Name:         NameRule{Property: "TopicName", MaxLen: 256, FifoProperty: "FifoTopic"},
		IDAttributes: []string{"TopicArn"},
		InlineSlots:  []InlineSlot{{"Subscription", "AWS::SNS::Subscription", "TopicArn"}},
		ARN:          ARN{"TopicArn", "sns", "{id}"},
		Safeguards:   []Safeguard{retention("ArchivePolicy.MessageRetentionPeriod", "0")},
		Removals: []Removal{
			{Source: handler("sns", "aws-sns-topic"), Resets: values{"ContentBasedDeduplication": false, "TracingConfig": "PassThrough"}},
			{
				Source: comparedAt("953f7d25", "src/provisioning/providers/sns-topic/update.ts").ofAPIOnly().
					about("CloudFormation fails at either removal"),
				Kept: "FifoThroughputScope SignatureVersion",
			},
			{Source: unknown, Kept: "MaximumMessageSize"},
		},
		NotReadBack: []Unverified{{"Subscription", "SNS may list an endpoint in another form, or not before it is confirmed"}},
		ComparedWith: []Source{
			compared("sns-topic", 1213).about("removed delivery logging"),
		},
		AllSettersListed: true,
		Attribute:        topicAttribute,
		Console:          ConsolePage{Path: "sns/v3/home?region={region}#/topic/{id}", Recode: []string{"%3A", ":"}},
	},
	{Type: "AWS::SNS::TopicInlinePolicy", Slots: []Slot{{Kind: topicPolicy, On: "TopicArn", Global: true}}},
	{
		Type:              "AWS::SNS::TopicPolicy",
		IDFrom:            []string{"Topics"},
		Slots:             []Slot{{Kind: topicPolicy, On: "Topics", Global: true}},
		RecreatedOnExport: true,
	},
}
