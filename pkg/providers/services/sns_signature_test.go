package services

import "testing"

func TestTheSignatureVersionOfATopic(t *testing.T) {
	const topic, arn = "AWS::SNS::Topic", "arn:aws:sns:eu-west-1:123456789012:t"
	read := []exchange{{"GetTopicAttributes", "", ""}, {"ListTagsForResource", "", ""}}

	t.Run("does not return to SHA1 when it is removed", func(t *testing.T) {
		runScript(t, updating(topic, arn, `{"SignatureVersion": "2", "TopicName": "t"}`, `{"TopicName": "t"}`), "", read...)
	})
	t.Run("returns to the default in the rollback of the deploy that added it", func(t *testing.T) {
		req := rollingBack(topic, arn, `{"SignatureVersion": "2"}`, `{}`)
		req.Former = map[string]any{"SignatureVersion": nil}
		reset := exchange{"SetTopicAttributes", "AttributeName=SignatureVersion AttributeValue=1", ""}

		runScript(t, req, "", append([]exchange{reset}, read...)...)
	})
}
