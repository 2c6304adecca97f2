package services

import "testing"

const firehoseStreamType = "AWS::KinesisFirehose::DeliveryStream"

func firehoseHas(fields string) exchange {
	return exchange{"DescribeDeliveryStream", "", `{"DeliveryStreamDescription":{"DeliveryStreamStatus":"ACTIVE","VersionId":"1",` + fields + `}}`}
}

func TestAFailedStartOfAStreamsEncryptionIsRolledBackWithoutAStop(t *testing.T) {
	const encrypted = `{"DeliveryStreamEncryptionConfigurationInput":{"KeyType":"CUSTOMER_MANAGED_CMK","KeyARN":"k"}}`
	plain := firehoseHas(`"DeliveryStreamEncryptionConfiguration":{"Status":"DISABLED"}`)
	failed := firehoseHas(`"DeliveryStreamEncryptionConfiguration":{"Status":"ENABLING_FAILED","FailureDescription":{"Details":"no grant"}}`)

	runScript(t, updating(firehoseStreamType, "s", `{}`, encrypted), "no grant",
		plain, exchange{"StartDeliveryStreamEncryption", "", "{}"}, failed)
	runScript(t, rollingBack(firehoseStreamType, "s", encrypted, `{}`), "",
		failed, failed, failed, exchange{"ListTagsForDeliveryStream", "", "{}"})
}

func TestAFailedStopOfAStreamsEncryptionFailsTheUpdate(t *testing.T) {
	req := updating(firehoseStreamType, "s", `{"DeliveryStreamEncryptionConfigurationInput":{"KeyType":"AWS_OWNED_CMK"}}`, `{}`)

	runScript(t, req, "no grant",
		firehoseHas(`"DeliveryStreamEncryptionConfiguration":{"Status":"ENABLED"}`), exchange{"StopDeliveryStreamEncryption", "", "{}"},
		firehoseHas(`"DeliveryStreamEncryptionConfiguration":{"Status":"DISABLING_FAILED","FailureDescription":{"Details":"no grant"}}`))
}

func TestRemovedDynamicPartitioningIsSentAsItIs(t *testing.T) {
	const partitioning = `"DynamicPartitioningConfiguration":{"Enabled":true}`
	stream := firehoseHas(`"Destinations":[{"DestinationId":"d","ExtendedS3DestinationDescription":{` + partitioning + `}}]`)
	req := updating(firehoseStreamType, "s",
		`{"ExtendedS3DestinationConfiguration":{`+partitioning+`}}`, `{"ExtendedS3DestinationConfiguration":{"Prefix":"p"}}`)

	runScript(t, req, "", stream, exchange{"UpdateDestination", partitioning, "{}"}, stream, stream, exchange{"ListTagsForDeliveryStream", "", "{}"})
}
