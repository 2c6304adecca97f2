package diff

import (
	"strings"
	"testing"
)

// single returns a template that has one resource, with the logical ID R.
func single(typeName, properties string) string {
	return `{"R":{"Type":"AWS::` + typeName + `","Properties":{` + properties + `}}}`
}

func TestThePlanWarnsOfWhatAnUpdateDoesNotShow(t *testing.T) {
	for _, c := range []struct{ name, typeName, from, to, want string }{
		{"removed settings of a database", "RDS::DBInstance", `"MultiAZ":true,"DeletionProtection":true`, ``, "R keeps its current DeletionProtection, MultiAZ"},
		{"a setting that is turned off", "RDS::DBInstance", `"DeletionProtection":true`, `"DeletionProtection":false`, "the update of R turns off DeletionProtection"},
		{"the backups of a cluster", "RDS::DBCluster", `"BackupRetentionPeriod":35`, ``, "R resets BackupRetentionPeriod to 1; the update of R lowers BackupRetentionPeriod from 35 to 1"},
		{"a removed setting that had its default", "SQS::Queue", `"VisibilityTimeout":"30"`, ``, ""},
		{"removed settings of a queue", "SQS::Queue", `"VisibilityTimeout":60,"DelaySeconds":5`, ``, "R resets DelaySeconds to 0, VisibilityTimeout to 30"},
		{"a removed object", "Lambda::Function", `"TracingConfig":{"Mode":"Active"}`, ``, `R resets TracingConfig to {"Mode":"PassThrough"}`},
		{"a policy that is sent again in full", "IAM::Policy", `"PolicyName":"a","Roles":["r"],"PolicyDocument":{}`, `"PolicyName":"b","Roles":["r"],"PolicyDocument":{}`, ""},
		{"a removed tag", "SQS::Queue", `"Tags":[{"Key":"k","Value":"v"}]`, ``, ""},
		{
			"a nested setting", "KinesisFirehose::DeliveryStream", `"ExtendedS3DestinationConfiguration":{"BucketARN":"b","Prefix":"p"}`,
			`"ExtendedS3DestinationConfiguration":{"BucketARN":"b"}`, "R keeps its current ExtendedS3DestinationConfiguration.Prefix",
		},
		{
			"an attribute", "ElasticLoadBalancingV2::LoadBalancer",
			`"LoadBalancerAttributes":[{"Key":"idle_timeout.timeout_seconds","Value":"300"},{"Key":"access_logs.s3.prefix","Value":"p"},{"Key":"waf.fail_open.enabled","Value":"true"}]`,
			`"LoadBalancerAttributes":[{"Key":"waf.fail_open.enabled","Value":"true"}]`, "R keeps its current LoadBalancerAttributes.access_logs.s3.prefix, LoadBalancerAttributes.idle_timeout.timeout_seconds",
		},
		{
			"a setting in a list entry that moves", "ApiGateway::Stage",
			`"RestApiId":"a","MethodSettings":[{"HttpMethod":"GET","CacheTtlInSeconds":60},{"HttpMethod":"PUT","CacheTtlInSeconds":60}]`,
			`"RestApiId":"a","MethodSettings":[{"HttpMethod":"PUT"}]`, "R keeps its current MethodSettings.1.CacheTtlInSeconds",
		},
		{
			"a setting in a map", "ApiGateway::UsagePlan", `"ApiStages":[{"Stage":"s","Throttle":{"/a/GET":{"BurstLimit":1,"RateLimit":2}}}]`,
			`"ApiStages":[{"Stage":"s","Throttle":{"/a/GET":{"RateLimit":2}}}]`, "R keeps its current ApiStages.0.Throttle./a/GET.BurstLimit",
		},
		{"a parameter", "RDS::DBParameterGroup", `"Parameters":{"a":"1"}`, `"Parameters":{"a":"2"}`, "static parameters of R take effect only after a reboot"},
		{"the tags of a parameter group", "RDS::DBParameterGroup", `"Parameters":{"a":"1"}`, `"Parameters":{"a":"1"},"Tags":[{"Key":"k","Value":"v"}]`, ""},
		{"elastic throughput", "EFS::FileSystem", `"ThroughputMode":"elastic"`, ``, "R keeps its current ThroughputMode"},
		{"provisioned throughput", "EFS::FileSystem", `"ThroughputMode":"provisioned"`, ``, "R resets ThroughputMode to bursting"},
		{"a listener with TLS", "ElasticLoadBalancingV2::Listener", `"Protocol":"HTTPS","SslPolicy":"p"`, `"Protocol":"HTTPS"`, "R keeps its current SslPolicy"},
		{"a listener that gives up TLS", "ElasticLoadBalancingV2::Listener", `"Protocol":"HTTPS","SslPolicy":"p"`, `"Protocol":"HTTP"`, ""},
	} {
		_, diags := change(t, single(c.typeName, c.from), single(c.typeName, c.to))
		var summaries []string
		for _, d := range diags {
			summaries = append(summaries, d.Summary)
		}
		if got := strings.Join(summaries, "; "); got != c.want || diags.HasErrors() {
			t.Errorf("%s: the diagnostics are %q, want the warning %q", c.name, got, c.want)
		}
	}
}
