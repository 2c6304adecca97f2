package services

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Each script ends with an error that is not retried, so that it needs no reads.
var (
	stopJSON = jsonError("UnsupportedOperationException stop")
	stopXML  = xmlError("UnsupportedOperation stop")
	stopS3   = "<Error><Code>UnsupportedOperation</Code><Message>stop</Message></Error>"
)

func TestARequestHasWhatCloudFormationAddsOrDrops(t *testing.T) {
	recovery := func(more string) string {
		return `{"PointInTimeRecoverySpecification": {"PointInTimeRecoveryEnabled": true` + more + `}}`
	}
	disks := func(deletes string) string {
		return `{"BlockDeviceMappings": [{"DeviceName": "/dev/xvda", "Ebs": {"VolumeSize": 8, "DeleteOnTermination": ` + deletes + `}}]}`
	}
	const logs = `"Destinations": [{"CloudWatchLogsLogGroup": {"LogGroupArn": "arn"}}]`

	for name, c := range map[string]struct {
		req  provider.Request
		last exchange
	}{
		"a removed recovery period is 35 days": {
			updating("AWS::DynamoDB::Table", "t", recovery(`, "RecoveryPeriodInDays": 7`), recovery("")),
			exchange{"UpdateContinuousBackups", `"RecoveryPeriodInDays":35`, stopJSON},
		},
		"a table has no empty list of indexes": {
			creating("AWS::DynamoDB::Table", `{"TableName": "table", "KeySchema": [{"AttributeName": "a", "KeyType": "HASH"}], "LocalSecondaryIndexes": []}`),
			exchange{"CreateTable", "!LocalSecondaryIndexes", stopJSON},
		},
		"a replication rule gets the empty prefix": {
			updating("AWS::S3::Bucket", "b", `{}`, `{"ReplicationConfiguration": {"Role": "r", "Rules": [{"Status": "Enabled", "Destination": {"Bucket": "arn"}}]}}`),
			exchange{"PutBucketReplication", "<Prefix>", stopS3},
		},
		"a removed origin is no longer allowed": {
			updating("AWS::ApiGatewayV2::Api", "a", `{"CorsConfiguration": {"AllowOrigins": ["*"], "MaxAge": 1}}`, `{"CorsConfiguration": {"MaxAge": 1}}`),
			exchange{"UpdateApi", `"allowOrigins":[] !allowHeaders`, stopJSON},
		},
		"a removed level of logging is OFF": {
			updating("AWS::StepFunctions::StateMachine", "arn", `{"DefinitionString": "{}", "LoggingConfiguration": {"Level": "ALL", `+logs+`}}`,
				`{"DefinitionString": "{ }", "LoggingConfiguration": {`+logs+`}}`),
			exchange{"UpdateStateMachine", `"level":"OFF"`, stopJSON},
		},
		"a disk outlives its instance": {
			updating("AWS::EC2::Instance", "i-1", disks("true"), disks("false")),
			exchange{"ModifyInstanceAttribute", "BlockDeviceMapping.1.Ebs.DeleteOnTermination=false", stopXML},
		},
		"a batch without a source has no report mode": {
			updating("AWS::CodeBuild::Project", "p", `{}`, `{"BuildBatchConfig": {"TimeoutInMins": 60, "BatchReportMode": "REPORT_AGGREGATED_BATCH"}}`),
			exchange{"UpdateProject", "timeoutInMins !batchReportMode", stopJSON},
		},
		"a web ACL has no empty maps": {
			creating("AWS::WAFv2::WebACL", `{"Name": "a", "Scope": "REGIONAL", "DefaultAction": {"Allow": {}},
				"VisibilityConfig": {"MetricName": "m", "SampledRequestsEnabled": true, "CloudWatchMetricsEnabled": true},
				"AssociationConfig": {"RequestBody": {}}, "CustomResponseBodies": {}}`),
			exchange{"CreateWebACL", "!AssociationConfig !CustomResponseBodies", stopJSON},
		},
		"an access point has no empty root directory": {
			creating("AWS::EFS::AccessPoint", `{"FileSystemId": "fs-1", "RootDirectory": {}}`),
			exchange{"CreateAccessPoint", "!RootDirectory", stopJSON},
		},
	} {
		t.Run(name, func(t *testing.T) { runScript(t, c.req, "stop", c.last) })
	}
}

func TestAThirdChangeOfAStreamsModeFailsAfterAMinute(t *testing.T) {
	mode := func(name string) string { return `{"StreamModeDetails": {"StreamMode": "` + name + `"}}` }
	try := []exchange{
		{"DescribeStreamSummary", "", `{"StreamDescriptionSummary": {"StreamStatus": "ACTIVE", "StreamModeDetails": {"StreamMode": "PROVISIONED"}}}`},
		{"UpdateStreamMode", "", jsonError("LimitExceededException Rate exceeded for stream s under account 1.")},
	}

	runScriptEvery(t, time.Minute, updating("AWS::Kinesis::Stream", "s", mode("PROVISIONED"), mode("ON_DEMAND")), "only twice in 24 hours", append(try, try...)...)
}
