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

func TestAnEventBusKeepsTheStatementsOfOtherResources(t *testing.T) {
	const (
		bus     = "AWS::Events::EventBus"
		old     = `{"Policy": {"Statement": [{"Sid": "old"}]}}`
		changed = `{"Policy": {"Statement": {"Sid": "new"}}}`
	)
	stop := jsonError("ValidationException stop")
	alone := exchange{"DescribeEventBus", "", `{"Policy": "{\"Statement\": [{\"Sid\": \"old\"}]}"}`}
	shared := exchange{"DescribeEventBus", "", `{"Policy": "{\"Statement\": [{\"Sid\": \"old\"}, {\"Sid\": \"grant\"}]}"}`}

	t.Run("when its policy changes", func(t *testing.T) {
		runScript(t, updating(bus, "bus", old, changed), "stop", shared, exchange{"PutPermission", "new grant !old", stop})
	})
	t.Run("when a rollback removes its policy", func(t *testing.T) {
		runScript(t, rollingBack(bus, "bus", old, `{}`), "stop", shared, exchange{"RemovePermission", "old !RemoveAllPermissions", stop})
	})
	t.Run("that somebody adds after its read", func(t *testing.T) {
		runScript(t, updating(bus, "bus", old, `{}`), "stop", alone, exchange{"RemovePermission", "old !RemoveAllPermissions", stop})
	})
	t.Run("by adding a single statement", func(t *testing.T) {
		const granting = `{"Policy": {"Statement": [{"Sid": "old"}, {"Sid": "new", "Effect": "Allow", "Action": "events:PutEvents",
			"Principal": {"AWS": "arn:aws:iam::444455556666:root"}, "Resource": "arn:aws:events:eu-west-1:123456789012:event-bus/bus"}]}}`
		runScript(t, updating(bus, "bus", old, granting), "stop", shared, exchange{"PutPermission", "444455556666 !Policy", stop})
	})
}
