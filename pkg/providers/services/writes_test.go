package services

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

var readOnly = regexp.MustCompile(`^(Describe|Get|GET|List)`)

// writesOf runs an operation against a service that has one response for every request. It returns the requests that are not reads.
func writesOf(t *testing.T, req provider.Request, response string) (writes []string) {
	t.Helper()
	req.Region = "eu-west-1"
	_, err := sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: func(call, sent string) (int, string) {
		if !readOnly.MatchString(call) {
			writes = append(writes, call+" "+sent)
		}
		return reply(call, response)
	}}.Follow(t)
	if err != nil {
		t.Errorf("the operation fails with %v, want success", err)
	}
	return writes
}

func TestARollbackDoesNotRevertAOneWayChange(t *testing.T) {
	warm := func(units string) string {
		return `"WarmThroughput":{"ReadUnitsPerSecond":` + units + `,"WriteUnitsPerSecond":4000}`
	}
	warmIndex := func(units string) string { return globalIndex("one", "ALL", ","+warm(units)) }
	const domain = `{"DomainStatus":{"ARN":"a","Endpoint":"e","ElasticsearchVersion":"7.10"}}`
	for _, c := range []struct{ typeName, from, to, response string }{
		{"DynamoDB::Table", "{" + warm("13000") + "}", "{" + warm("12000") + "}", tableWith().response},
		{"DynamoDB::Table", withIndexes(warmIndex("13000")), withIndexes(warmIndex("12000")), tableWith(warmIndex("13000")).response},
		{"DynamoDB::GlobalTable", `{"Replicas":[{"Region":"eu-west-1"}],` + warm("13000") + "}", `{"Replicas":[{"Region":"eu-west-1"}],` + warm("12000") + "}", tableWith().response},
		{
			"EC2::VPC", `{"InstanceTenancy":"default"}`, `{"InstanceTenancy":"dedicated"}`,
			"<R><vpcSet><item><vpcId>x</vpcId><state>available</state></item></vpcSet></R>",
		},
		{
			"ElastiCache::CacheCluster", `{"EngineVersion":"7.1","CacheParameterGroupName":"b"}`, `{"EngineVersion":"6.2","CacheParameterGroupName":"a"}`,
			"<CacheClusters><CacheCluster><CacheClusterStatus>available</CacheClusterStatus></CacheCluster></CacheClusters>",
		},
		{
			"ElasticLoadBalancingV2::LoadBalancer", `{"LoadBalancerAttributes":[{"Key":"secondary_ips.auto_assigned.per_subnet","Value":"2"}]}`,
			`{"LoadBalancerAttributes":[]}`, "<LoadBalancers><member><State><Code>active</Code></State></member></LoadBalancers>",
		},
		{"Elasticsearch::Domain", `{"ElasticsearchVersion":"7.10"}`, `{"ElasticsearchVersion":"7.9"}`, domain},
		{"Elasticsearch::Domain", `{"EncryptionAtRestOptions":{"Enabled":true}}`, `{"EncryptionAtRestOptions":{"Enabled":false}}`, domain},
		{"FSx::FileSystem", `{"FileSystemTypeVersion":"2.15"}`, `{"FileSystemTypeVersion":"2.12"}`, `{"FileSystems":[{"Lifecycle":"AVAILABLE"}]}`},
		{
			"RDS::DBCluster", `{"EngineVersion":"8.0","DBClusterParameterGroupName":"b"}`, `{"EngineVersion":"5.7","DBClusterParameterGroupName":"a"}`,
			"<DBClusters><DBCluster><Status>available</Status><EngineVersion>8.0</EngineVersion></DBCluster></DBClusters>",
		},
		{"SNS::Topic", `{"FifoThroughputScope":"MessageGroup"}`, `{"FifoThroughputScope":"Topic"}`, ""},
	} {
		t.Run(c.typeName, func(t *testing.T) {
			if writes := writesOf(t, rollingBack("AWS::"+c.typeName, "x", c.from, c.to), c.response); len(writes) > 0 {
				t.Errorf("the rollback sends %q, want no write", writes)
			}
		})
	}
}

func TestARollbackNeitherRemovesNorEnablesAnObjectLock(t *testing.T) {
	req := rollingBack("AWS::S3::Bucket", "bucket", bucketWithRetention, bucketPlain)
	stop := "<Error><Code>ValidationError</Code><Message>stop: not supported</Message></Error>"
	runScript(t, req, "stop", exchange{"GetObjectLockConfiguration", "", "<R></R>"}, exchange{"PutObjectLockConfiguration", "Enabled !Rule", stop})
	unlocked := exchange{"GetObjectLockConfiguration", "", "<Error><Code>ObjectLockConfigurationNotFoundError</Code></Error>"}
	runScript(t, req, "stop", unlocked, exchange{"GET", "", stop})
}

// Each row removes properties from a template, and checks what the update and its rollback send to AWS. For the evidence behind each
// expectation, see the resource type's Facts.Removals in package resourcetype.
func TestWhatARemovalAndItsRollbackSend(t *testing.T) {
	for _, c := range []struct{ typeName, from, to, response, update, rollback string }{
		{
			"SQS::Queue", `{"DeduplicationScope":"messageGroup","FifoThroughputLimit":"perMessageGroupId","MaximumMessageSize":2048,
				"SqsManagedSseEnabled":false,"KmsMasterKeyId":"k"}`, `{}`, `{}`,
			`"MaximumMessageSize":"262144" "KmsMasterKeyId":"" !Dedup !Fifo "SqsManagedSseEnabled":"true"`, `"SqsManagedSseEnabled":"true"`,
		},
		{
			"ElasticLoadBalancingV2::TargetGroup", `{"TargetGroupAttributes":[{"Key":"stickiness.enabled","Value":"true"}]}`, `{"TargetGroupAttributes":[]}`,
			"<TargetGroups><member></member></TargetGroups>", "!stickiness", "stickiness.enabled Value=false",
		},
		{
			"ApiGateway::Stage", `{"RestApiId":"a","MethodSettings":[{"CachingEnabled":true,"MetricsEnabled":true}]}`,
			`{"RestApiId":"a","MethodSettings":[{"MetricsEnabled":true}]}`, `{"methodSettings":{"*/*":{"cachingEnabled":true,"metricsEnabled":true}}}`,
			"!caching", `caching/enabled","value":"false"`,
		},
	} {
		t.Run(c.typeName, func(t *testing.T) {
			sent := writesOf(t, updating("AWS::"+c.typeName, "x", c.from, c.to), c.response)
			exchange{call: "the update", sends: c.update}.checkSent(t, "", strings.Join(sent, " "))
			sent = writesOf(t, rollingBack("AWS::"+c.typeName, "x", c.from, c.to), c.response)
			exchange{call: "the rollback", sends: c.rollback}.checkSent(t, "", strings.Join(sent, " "))
		})
	}
}

func TestARouteKeepsItsAuthorizerUntilItsTypeIsNone(t *testing.T) {
	const route, guarded = "AWS::ApiGatewayV2::Route", `{"ApiId":"a","AuthorizationType":"JWT","AuthorizerId":"z","AuthorizationScopes":["s"]}`
	live := exchange{"GetRoute", "", `{"authorizationType":"JWT","authorizerId":"z","authorizationScopes":["s"]}`}
	runScript(t, updating(route, "r", guarded, `{"ApiId":"a"}`), "", live, exchange{"UpdateRoute", "!authoriz", "{}"}, live)

	read := exchange{"GetRoute", "", "{}"}
	runScript(t, updating(route, "r", guarded, `{"ApiId":"a","AuthorizationType":"NONE"}`), "", read, exchange{"UpdateRoute", `NONE "authorizerId":""`, "{}"}, read)
}

// If a type's CloudFormation delete handler has no write permissions, CloudFormation changes nothing when it deletes the resource. The SDK
// provider must then change nothing either.
func TestADeleteWritesNothingWhereTheHandlerMayOnlyRead(t *testing.T) {
	permitted, err := os.ReadFile("../../resource/schema/permissions/testdata/writes.txt")
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for _, c := range Coverage() {
		if !strings.Contains(string(permitted), c.Type+" create ") || strings.Contains(string(permitted), c.Type+" delete ") {
			continue
		}
		checked++
		req := provider.Request{Type: c.Type, PhysicalID: "x", Previous: map[string]any{}}
		for _, property := range c.Handled {
			req.Previous[property] = "x"
		}
		if writes := writesOf(t, req, sdk.Text(req.Previous)); len(writes) > 0 {
			t.Errorf("the delete of %s sends %q, want no write", c.Type, writes)
		}
	}
	if checked == 0 {
		t.Error("no type was checked, want at least AWS::ApiGateway::Account")
	}
}
