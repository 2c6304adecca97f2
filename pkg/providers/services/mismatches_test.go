package services

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Most scripts in this file end with this error response. The provider then stops early, so the test need not script the read that follows
// a successful write.
const rejected = "<Error><Code>ValidationError</Code></Error>"

func TestABucketIsSentWhatS3Accepts(t *testing.T) {
	const bucket = "AWS::S3::Bucket"
	rule := func(fields string) string {
		return `{"LifecycleConfiguration": {"Rules": [{"Status": "Enabled", ` + fields + `}]}}`
	}
	runScript(t, updating(bucket, "b", `{}`, rule(`"ExpirationInDays": 30, "ExpiredObjectDeleteMarker": false`)), "ValidationError",
		exchange{"PUT", "<Days>30 !DeleteMarker", rejected})
	runScript(t, updating(bucket, "b", `{}`, rule(`"ExpiredObjectDeleteMarker": true`)), "ValidationError", exchange{"PUT", "DeleteMarker>true", rejected})
	runScript(t, updating(bucket, "b", `{}`, `{"CorsConfiguration": {"CorsRules": []}}`), "CorsConfiguration.CorsRules is empty")
	runScript(t, updating(bucket, "b", `{}`, `{"LifecycleConfiguration": {"Rules": []}}`), "LifecycleConfiguration.Rules is empty")

	owned := updating(bucket, "b", `{"OwnershipControls": {"Rules": [{"ObjectOwnership": "ObjectWriter"}]}}`, `{}`)
	runScript(t, owned, "ValidationError", exchange{"DELETE", "", rejected})
	owned.Undoing = true
	runScript(t, owned, "ValidationError", exchange{"PUT", "BucketOwnerEnforced", rejected})
}

func TestABucketPolicyIsNotOverwritten(t *testing.T) {
	req := provider.Request{Type: "AWS::S3::BucketPolicy", Properties: sdktest.Object(`{"Bucket": "b", "PolicyDocument":
		{"Statement": [{"Action": ["s3:GetObject"], "Principal": {"AWS": ["222222222222", "111111111111"]}}]}}`)}
	policy := func(document string) func(string, string) (int, string) {
		return func(call, _ string) (int, string) {
			if call[:3] != "GET" {
				t.Errorf("%s is called", call)
			}
			return http.StatusOK, document
		}
	}
	ours := policy(`{"Version": "2008-10-17", "Statement": [{"Sid": "", "Action": "s3:GetObject",
		"Principal": {"AWS": ["arn:aws:iam::111111111111:root", "arn:aws:iam::222222222222:root"]}}]}`)
	theirs := policy(`{"Statement": [{"Action": "s3:PutObject", "Principal": "*"}]}`)
	for _, c := range []struct {
		name          string
		repeat, taken bool
		answer        func(call, sent string) (int, string)
	}{
		{"an equal policy that was there before", false, true, ours},
		{"our policy, as S3 has rewritten it", true, false, ours},
		{"another policy after a crash", true, true, theirs},
	} {
		req.Repeat = c.repeat
		if _, err := (sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: c.answer}).Follow(t); provider.IsAlreadyExists(err) != c.taken || err != nil && !c.taken {
			t.Errorf("%s: the create ends with %v", c.name, err)
		}
	}
}

func TestARoleKeepsThePoliciesOfOthers(t *testing.T) {
	req := provider.Request{Type: "AWS::IAM::Role", PhysicalID: "r", Previous: sdktest.Object(`{"ManagedPolicyArns": ["ours"]}`)}
	conflict := exchange{"DeleteRole", "", xmlError("DeleteConflict")}
	detach := exchange{"DetachRolePolicy", "ours", ""}
	runScript(t, req, "", conflict, detach, exchange{"DeleteRole", "", ""})
	runScript(t, req, "still has the policies theirs", conflict, detach, conflict,
		exchange{"ListAttachedRolePolicies", "", ""}, exchange{"ListRolePolicies", "", "<PolicyNames><member>theirs</member></PolicyNames>"})
}

func TestRemovedLoggingOfATopicHasARateOfZero(t *testing.T) {
	runScript(t, updating("AWS::SNS::Topic", "t", `{"DeliveryStatusLogging": [{"Protocol": "sqs", "SuccessFeedbackSampleRate": "50"}]}`, `{}`), "ValidationError",
		exchange{"SetTopicAttributes", "SQSSuccessFeedbackSampleRate AttributeValue=0", xmlError("ValidationError")})
}

func TestAClusterGetsTheDefaultsOfItsHandler(t *testing.T) {
	const cluster = "AWS::RDS::DBCluster"
	stop := xmlError("ValidationError")
	runScript(t, updating(cluster, "c", `{"ServerlessV2ScalingConfiguration": {"MinCapacity": 0, "SecondsUntilAutoPause": 900}}`,
		`{"ServerlessV2ScalingConfiguration": {"MinCapacity": 0}}`), "ValidationError",
		exchange{"DescribeDBClusters", "", "<DBClusters><DBCluster><Status>available</Status></DBCluster></DBClusters>"},
		exchange{"ModifyDBCluster", "SecondsUntilAutoPause=300", stop})
}

func TestAReplicationGroupIsReadWithTheSettingsOfItsMembers(t *testing.T) {
	const properties = `{"EngineVersion": "7.1", "SecurityGroupIds": ["sg-1"]}`
	for answer, want := range map[string]string{
		"<CacheClusters><CacheCluster><EngineVersion>7.1.0</EngineVersion><SecurityGroups><member><SecurityGroupId>sg-2</SecurityGroupId></member>" +
			"</SecurityGroups></CacheCluster></CacheClusters>": `7.1 ["sg-2"] [CacheParameterGroupName]`,
		xmlError("AccessDenied"): "  [CacheParameterGroupName EngineVersion SecurityGroupIds]",
	} {
		req := updating("AWS::ElastiCache::ReplicationGroup", "g", properties, properties)
		p, err := sdktest.Operation{Types: setOf(req.Type), Request: req, Answer: func(call, _ string) (int, string) {
			switch {
			case call != "DescribeCacheClusters":
				return sdktest.Result(call, "<ReplicationGroups><ReplicationGroup><Status>available</Status><MemberClusters><ClusterId>g-001</ClusterId>"+
					"</MemberClusters></ReplicationGroup></ReplicationGroups>")
			case strings.Contains(answer, "<Error>"):
				return http.StatusForbidden, answer
			}
			return sdktest.Result(call, answer)
		}}.Follow(t)
		if got := fmt.Sprint(sdk.Text(p.Observed["EngineVersion"]), " ", sdk.Text(p.Observed["SecurityGroupIds"]), " ", p.Unread); err != nil || got != want {
			t.Errorf("it reads %s, want %s: %v", got, want, err)
		}
	}
}

func TestJSONServicesAreSentWhatTheyAccept(t *testing.T) {
	replica := func(key string) string {
		return `{"Replicas":[{"Region":"eu-west-1"},{"Region":"us-east-1","SSESpecification":{"KMSMasterKeyId":"` + key + `"}}]}`
	}
	t.Run("a queue that gets a key is not sent SQS's own encryption", func(t *testing.T) {
		req := updating("AWS::SQS::Queue", "q", `{"SqsManagedSseEnabled":true}`, `{"KmsMasterKeyId":"k"}`)
		runScript(t, req, provider.KindInvalid,
			exchange{"SetQueueAttributes", `{"Attributes":{"KmsMasterKeyId":"k"},`, jsonError("ValidationError")})
	})
	t.Run("a rollback leaves a parameter advanced", func(t *testing.T) {
		req := updating("AWS::SSM::Parameter", "p", `{"Tier":"Advanced","Value":"2"}`, `{"Tier":"Standard","Value":"1"}`)
		req.Undoing = true
		runScript(t, req, provider.KindInvalid,
			exchange{"GetParameter", "", `{"Parameter": {}}`}, exchange{"ListTagsForResource", "", "{}"}, exchange{"DescribeParameters", "", "{}"},
			exchange{"GetParameter", "", "{}"}, exchange{"PutParameter", `"Tier":"Advanced"`, jsonError("ValidationError")})
	})
	t.Run("a quota of DynamoDB is not throttling", func(t *testing.T) {
		req := updating("AWS::DynamoDB::Table", "t", `{}`,
			`{"ProvisionedThroughput":{"ReadCapacityUnits":50000,"WriteCapacityUnits":1}}`)
		runScript(t, req, provider.KindFailed,
			exchange{"DescribeTable", "", `{"Table":{"TableStatus":"ACTIVE"}}`},
			exchange{"UpdateTable", "", jsonError("LimitExceededException The requested ReadCapacityUnits, 50000, is above the per table maximum")})
	})
	t.Run("another key for a replica is left to Cloud Control", func(t *testing.T) {
		runScript(t, updating("AWS::DynamoDB::GlobalTable", "t", replica("a"), replica("b")), provider.KindImmutable)
	})
	t.Run("a rule keeps the targets of others", func(t *testing.T) {
		runScript(t, deleting("AWS::Events::Rule", "r", `{}`), provider.KindDependencyViolation,
			exchange{"DeleteRule", "", jsonError("ValidationException")},
			exchange{"ListTargetsByRule", "", `{"Targets":[{"Id":"theirs"}]}`})
	})
}
