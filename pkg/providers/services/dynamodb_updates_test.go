package services

import (
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const (
	tablePlain   = `{"TableName": "t"}`
	tableWithTTL = `{"TableName": "t", "TimeToLiveSpecification": {"Enabled": true, "AttributeName": "expires"}}`
)

var (
	tableTagsRead = exchange{"ListTagsOfResource", "", "{}"}
	tableTTLRead  = exchange{"DescribeTimeToLive", "", `{"TimeToLiveDescription": {"TimeToLiveStatus": "DISABLED"}}`}
	tableTTLRests = exchange{"UpdateTimeToLive", "",
		jsonError("ValidationException Time to live has been modified multiple times within a fixed interval")}
)

// tableDescribed returns the description of an active table with further fields.
func tableDescribed(fields string) exchange {
	return exchange{"DescribeTable", "", `{"Table": {"TableStatus": "ACTIVE", ` + fields + `}}`}
}

func TestAChangeOfTheTTLWaitsUntilDynamoDBAcceptsAnother(t *testing.T) {
	for name, req := range map[string]provider.Request{
		"a rollback disables it":    rollingBack(tableType, "t", tableWithTTL, tablePlain),
		"a deploy enables it again": updating(tableType, "t", tablePlain, tableWithTTL),
	} {
		t.Run(name, func(t *testing.T) {
			runScriptEvery(t, time.Minute, req, "", slices.Concat(
				times(32, tableTTLRests), []exchange{{"UpdateTimeToLive", "", "{}"}, tableWith(), tableWith(), tableTagsRead, tableTTLRead})...)
		})
	}
}

func TestTheWaitForTheTTLEndsAfterAnHour(t *testing.T) {
	runScriptEvery(t, time.Minute, updating(tableType, "t", tablePlain, tableWithTTL), "modified multiple times",
		append(times(62, tableTTLRests), tableTTLRead)...)
}

func TestWarmThroughputIsRaisedOnceAlthoughTheTableShowsTheOldValue(t *testing.T) {
	warm := func(units string) string {
		return `"WarmThroughput": {"ReadUnitsPerSecond": ` + units + `, "WriteUnitsPerSecond": 4000}`
	}
	all := func(units string) string {
		return warm(units) + `, "GlobalSecondaryIndexes": [` + globalIndex("one", "ALL", ", "+warm(units)) + `]`
	}
	old := tableDescribed(all("12000"))
	req := updating(tableType, "t", "{"+all("12000")+"}", `{"DeletionProtectionEnabled": true, `+all("13000")+"}")

	runScript(t, req, "",
		old, exchange{"UpdateTable", "13000 !one", "{}"}, old,
		old, exchange{"UpdateTable", "13000 one", "{}"}, old,
		old, exchange{"UpdateTable", "DeletionProtectionEnabled", "{}"}, old, old, tableTagsRead)
}

func TestTheMaximumsOfATableAndOfItsIndexAreSentApart(t *testing.T) {
	limited := func(table, index string) string {
		const maximum = `"OnDemandThroughput": {"MaxReadRequestUnits": `
		return `"BillingMode": "PAY_PER_REQUEST", ` + maximum + table + `}, ` +
			`"GlobalSecondaryIndexes": [` + globalIndex("one", "ALL", ", "+maximum+index+"}") + `]`
	}
	live := func(table, index string) exchange {
		return tableDescribed(`"BillingModeSummary": {"BillingMode": "PAY_PER_REQUEST"}, ` + limited(table, index))
	}

	runScript(t, updating(tableType, "t", "{"+limited("10", "20")+"}", "{"+limited("30", "40")+"}"), "",
		live("10", "20"), exchange{"UpdateTable", "30 !GlobalSecondaryIndexUpdates", "{}"}, live("30", "20"),
		live("30", "20"), exchange{"UpdateTable", "40 !30", "{}"}, live("30", "40"), live("30", "40"), tableTagsRead)
}

func TestARemovedMaximumIsNotReadAsMinusOne(t *testing.T) {
	const onDemand = `"BillingMode": "PAY_PER_REQUEST"`
	live := func(read string) exchange {
		return tableDescribed(`"BillingModeSummary": {` + onDemand + `}, ` +
			`"OnDemandThroughput": {"MaxReadRequestUnits": ` + read + `, "MaxWriteRequestUnits": 50}`)
	}
	req := updating(tableType, "t",
		`{`+onDemand+`, "OnDemandThroughput": {"MaxReadRequestUnits": 100, "MaxWriteRequestUnits": 50}}`,
		`{`+onDemand+`, "OnDemandThroughput": {"MaxWriteRequestUnits": 50}}`)

	progress, err := dialogue{}.play(t, req, live("100"), exchange{"UpdateTable", "-1", "{}"}, live("-1"), live("-1"), tableTagsRead)

	if err != nil {
		t.Fatal(err)
	}
	if got, want := sdk.Text(progress.Observed["OnDemandThroughput"]), `{"MaxWriteRequestUnits":50}`; got != want {
		t.Errorf("the read has %s, want %s", got, want)
	}
}

func TestADestinationMayNameThePrecisionThatItHasByDefault(t *testing.T) {
	active := exchange{"DescribeKinesis*", "", `{"KinesisDataStreamDestinations": [{"StreamArn": "s", "DestinationStatus": "ACTIVE"}]}`}
	same := exchange{"UpdateKinesis*", "MICROSECOND",
		jsonError("ValidationException Invalid Request: Precision is already set to the desired value of MICROSECOND")}
	req := updating(tableType, "t", `{"KinesisStreamSpecification": {"StreamArn": "s"}}`,
		`{"KinesisStreamSpecification": {"StreamArn": "s", "ApproximateCreationDateTimePrecision": "MICROSECOND"}}`)

	runScript(t, req, "", active, same, tableWith(), tableWith(), tableTagsRead, active)
}

func TestAChangeThatDynamoDBCannotMakeInOneRegionIsLeftToCloudControl(t *testing.T) {
	const other, infrequent = `, {"Region": "us-east-1"}`, `, "TableClass": "STANDARD_INFREQUENT_ACCESS"`
	key := func(id string) string { return `, "SSESpecification": {"KMSMasterKeyId": "` + id + `"}` }
	global := func(local, others string) string {
		return `{"SSESpecification": {"SSEEnabled": true}, "Replicas": [{"Region": "eu-west-1"` + local + `}` + others + `]}`
	}
	for name, c := range map[string]struct {
		from, to   string
		handedOver bool
	}{
		"the key of a replicated table":   {global(key("a"), other), global(key("b"), other), true},
		"the key of a table by itself":    {global(key("a"), ""), global(key("b"), ""), false},
		"the key before a first replica":  {global(key("a"), ""), global(key("b"), other), false},
		"the class of the stack's region": {global("", other), global(infrequent, other), true},
		"the class of every region":       {global("", other), global(infrequent, `, {"Region": "us-east-1"`+infrequent+`}`), false},
	} {
		t.Run(name, func(t *testing.T) {
			req := updating("AWS::DynamoDB::GlobalTable", "t", c.from, c.to)
			if c.handedOver {
				runScript(t, req, provider.KindImmutable)
				return
			}
			runScript(t, req, "stop", exchange{"DescribeTable", "", jsonError("ValidationException stop: not supported")})
		})
	}
}

func TestAUsedUpNumberOfTableChangesIsNotRetried(t *testing.T) {
	for to, message := range map[string]string{
		`{"SSESpecification": {"SSEEnabled": true}}`:   "Encryption mode changes are limited",
		`{"TableClass": "STANDARD_INFREQUENT_ACCESS"}`: "Updates to TableClass are limited to 2 times in 30 day(s)",
	} {
		runScript(t, updating(tableType, "t", `{}`, to), provider.KindFailed,
			tableWith(), exchange{"UpdateTable", "", jsonError("LimitExceededException " + message)})
	}
}
