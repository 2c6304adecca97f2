package services

import "testing"

func TestAnEventBusLosesItsRemovedSettings(t *testing.T) {
	const settings = `"Description": "orders", "KmsKeyIdentifier": "key", "DeadLetterConfig": {"Arn": "queue"},
		"LogConfig": {"IncludeDetail": "FULL", "Level": "TRACE"}`
	stop := jsonError("ValidationException stop")

	t.Run("all of them", func(t *testing.T) {
		const cleared = `"Description":"" "KmsKeyIdentifier":"" "DeadLetterConfig":{"Arn":""} "IncludeDetail":"NONE" "Level":"OFF"`
		runScript(t, updating("AWS::Events::EventBus", "bus", "{"+settings+"}", `{}`), "stop", exchange{"UpdateEventBus", cleared, stop})
	})
	t.Run("but none that its template never had", func(t *testing.T) {
		runScript(t, updating("AWS::Events::EventBus", "bus", `{"Description": "orders"}`, `{}`), "stop",
			exchange{"DescribeEventBus", "", `{"Name": "bus", "Arn": "arn", ` + settings + "}"},
			exchange{"ListTagsForResource", "", "{}"},
			exchange{"UpdateEventBus", `"Description":"" !"KmsKeyIdentifier":"" !"Arn":"" !OFF`, stop})
	})
}
