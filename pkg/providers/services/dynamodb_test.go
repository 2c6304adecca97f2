package services

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const tableType = "AWS::DynamoDB::Table"

// tableWith returns a scripted request and response, in which the response describes an active table with these indexes.
func tableWith(indexes ...string) exchange {
	return exchange{"DescribeTable", "", `{"Table": {"TableStatus": "ACTIVE", "GlobalSecondaryIndexes": [` + strings.Join(indexes, ",") + `]}}`}
}

// globalIndex returns an index as JSON that is valid both in a template and in a DescribeTable response.
func globalIndex(name, projection, more string) string {
	return `{"IndexName": "` + name + `", "KeySchema": [{"AttributeName": "k", "KeyType": "HASH"}], "Projection": {"ProjectionType": "` + projection + `"}` + more + `}`
}

func capacity(read, write string) string {
	return `, "ProvisionedThroughput": {"ReadCapacityUnits": ` + read + `, "WriteCapacityUnits": ` + write + `}`
}

func withIndexes(indexes ...string) string {
	return `{"GlobalSecondaryIndexes": [` + strings.Join(indexes, ",") + `]}`
}

func TestAnUpdateLeavesWhatTheTemplateHasNotChangedInAnIndex(t *testing.T) {
	declared := globalIndex("one", "ALL", capacity("5", "5"))
	added := globalIndex("two", "ALL", capacity("5", "5"))
	scaled := tableWith(globalIndex("one", "ALL", capacity("800", "700")))
	tags := exchange{"ListTags*", "", "{}"}
	adding := updating(tableType, "t", withIndexes(declared), withIndexes(declared, added))
	runScript(t, adding, "", scaled, exchange{"UpdateTable", `Create two !"one"`, "{}"}, scaled, scaled, tags)

	otherwise := tableWith(globalIndex("one", "KEYS_ONLY", ""))
	runScript(t, adding, "", otherwise, exchange{"UpdateTable", `Create two !"one"`, "{}"}, otherwise, otherwise, tags)

	runScript(t, updating(tableType, "t", withIndexes(declared), withIndexes(globalIndex("one", "ALL", capacity("5", "9")))), "",
		scaled, exchange{"UpdateTable", `"ReadCapacityUnits":800 "WriteCapacityUnits":9`, "{}"}, scaled, scaled, tags)
}

func TestAnIndexThatTheTemplateNeverHadIsNotRebuilt(t *testing.T) {
	runScript(t, updating(tableType, "t", `{}`, withIndexes(globalIndex("one", "ALL", ""))), "already has an index one", tableWith(globalIndex("one", "KEYS_ONLY", "")))
}

func TestABackfillMayTakeHours(t *testing.T) {
	filling := tableWith(globalIndex("one", "ALL", `, "IndexStatus": "CREATING", "Backfilling": true`))
	done := tableWith(globalIndex("one", "ALL", ""))
	runScript(t, updating(tableType, "t", `{}`, withIndexes(globalIndex("one", "ALL", ""))), "", slices.Concat(
		[]exchange{tableWith(), {"UpdateTable", "Create", "{}"}}, times(720, filling), []exchange{done, done, {"ListTags*", "", "{}"}})...)
}

func TestAnotherTTLAttributeIsRejectedBeforeTheTTLIsDisabled(t *testing.T) {
	ttl := func(attribute string) string {
		return `{"TimeToLiveSpecification": {"Enabled": true, "AttributeName": "` + attribute + `"}}`
	}
	for _, typeName := range []string{tableType, "AWS::DynamoDB::GlobalTable"} {
		runScript(t, updating(typeName, "t", ttl("old"), ttl("new")), "deploy with the TTL disabled")
	}
}

func TestAKinesisDestinationIsPolledUntilItIsActive(t *testing.T) {
	to := func(arn string) string { return `{"KinesisStreamSpecification": {"StreamArn": "` + arn + `"}}` }
	is := func(arn, status string) exchange {
		return exchange{"DescribeKinesis*", "", `{"KinesisDataStreamDestinations": [{"StreamArn": "` + arn + `", "DestinationStatus": "` + status + `"}]}`}
	}
	enable := exchange{"EnableKinesis*", "new", "{}"}
	runScript(t, updating(tableType, "t", to("old"), to("new")), "",
		is("old", "ACTIVE"), exchange{"DisableKinesis*", "old", "{}"}, is("old", "DISABLING"), is("old", "DISABLED"), enable, is("new", "ENABLING"), is("new", "ACTIVE"),
		tableWith(), tableWith(), exchange{"ListTags*", "", "{}"}, is("new", "ACTIVE"))
	runScriptEvery(t, 2*time.Second, updating(tableType, "t", `{}`, to("new")), "ENABLE_FAILED", slices.Concat(
		[]exchange{is("new", "ENABLE_FAILED"), enable}, times(5, is("new", "ENABLING")), []exchange{is("new", "ENABLE_FAILED")})...)
}

func TestATableIsStableOnlyWhenItsEncryptionIs(t *testing.T) {
	encrypted := func(status string) exchange {
		return exchange{"DescribeTable", "", `{"Table": {"TableStatus": "ACTIVE", "SSEDescription": {"Status": "` + status + `"}}}`}
	}
	done := encrypted("ENABLED")
	runScript(t, updating(tableType, "t", `{}`, `{"SSESpecification": {"SSEEnabled": true}}`), "", slices.Concat(
		[]exchange{tableWith(), {"UpdateTable", "SSESpecification", "{}"}}, times(720, encrypted("UPDATING")), []exchange{done, done, {"ListTags*", "", "{}"}})...)
}
