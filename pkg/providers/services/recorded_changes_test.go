package services

import (
	"slices"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// The "Recorded check" comments in this file refer to checks in aws/aws-emulator-evaluation-suite.

func TestTemporaryErrorsAndStaleReadsAreRetried(t *testing.T) {
	const (
		certificate = "AWS::CertificateManager::Certificate"
		one         = `{"Replicas":[{"Region":"eu-west-1"}]}`
		two         = `{"Replicas":[{"Region":"eu-west-1"},{"Region":"us-east-1"}]}`
	)
	inUse := exchange{"DeleteCertificate", "", jsonError("ResourceInUseException")}
	usedBy := func(account string) exchange {
		return exchange{"DescribeCertificate", "", `{"Certificate":{"InUseBy":["arn:aws:elasticloadbalancing:eu-west-1:` + account + `:b"]}}`}
	}
	issued := exchange{"DescribeCertificate", "", `{"Certificate":{"Status":"ISSUED"}}`}
	alone := exchange{"DescribeTable", "", `{"Table":{"TableStatus":"ACTIVE"}}`}
	leftover := exchange{"UpdateTable", "us-east-1", jsonError("ValidationException Failed to create a the new replica of table")}
	extended := exchange{"DescribeUserPool", "", `{"UserPool":{"SchemaAttributes":[{"Name":"custom:a"}]}}`}
	shards := func(state, count string) exchange {
		return exchange{"DescribeStreamSummary", "", `{"StreamDescriptionSummary":{"StreamStatus":"` + state + `","OpenShardCount":` + count + `}}`}
	}
	// A certificate stays in use for a while after its domain name has been deleted. The provider retries until it can delete the
	// certificate.
	// Recorded check: delete-stage-with-base-path-mapping-conflict
	t.Run("a deleted domain name holds its certificate", func(t *testing.T) {
		runScriptEvery(t, time.Minute, deleting(certificate, "c", ""), "", slices.Concat(
			times(10, inUse, usedBy("999999999999")),
			[]exchange{{"DeleteCertificate", "", "{}"}},
		)...)
	})
	t.Run("one that stays is not waited for without end", func(t *testing.T) {
		runScriptEvery(t, time.Minute, deleting(certificate, "c", ""), provider.KindDependencyViolation, slices.Concat(
			times(13, inUse, usedBy("999999999999")),
			[]exchange{inUse},
		)...)
	})
	t.Run("nor the account's own balancer at all", func(t *testing.T) {
		runScriptEvery(t, time.Minute, deleting(certificate, "c", ""), provider.KindDependencyViolation, inUse, usedBy("123456789012"))
	})
	t.Run("nor the record of a certificate that is issued without", func(t *testing.T) {
		req := creating(certificate,
			`{"DomainName":"d","ValidationMethod":"DNS","DomainValidationOptions":[{"DomainName":"d","HostedZoneId":"Z"}]}`)
		runScriptEvery(t, time.Minute, req, "",
			exchange{"RequestCertificate", "", `{"CertificateArn":"c"}`}, issued, issued, exchange{"ListTagsForCertificate", "", "{}"})
	})
	// WAF refuses to associate a new web ACL for several minutes, and the provider keeps retrying.
	// Recorded check: webacl-association-lifecycle-associate-disassociate-reassociate
	t.Run("a new ACL", func(t *testing.T) {
		runScriptEvery(t, time.Minute, creating("AWS::WAFv2::WebACLAssociation", `{"ResourceArn":"r","WebACLArn":"w"}`), "", slices.Concat(
			times(5, exchange{"AssociateWebACL", "", jsonError("WAFUnavailableEntityException")}),
			[]exchange{{"AssociateWebACL", "", "{}"}, {"GetWebACLForResource", "", "{}"},
				{"GetWebACLForResource", "", `{"WebACL":{"ARN":"w"}}`}},
		)...)
	})
	// The provider retries until DynamoDB accepts the new replica. It then polls the replica, and reports that its creation has failed.
	// Recorded check: global-table-lifecycle-create-describe-update
	t.Run("a replica is asked for until it is taken, and followed to its end", func(t *testing.T) {
		runScriptEvery(t, time.Minute, updating("AWS::DynamoDB::GlobalTable", "t", one, two), provider.KindTimeout,
			alone,
			exchange{"UpdateTable", "", jsonError("AccessDeniedException The security token included in the request is invalid.")},
			alone, leftover, alone, exchange{"UpdateTable", "us-east-1", "{}"},
			exchange{"DescribeTable", "", `{"Table":{"Replicas":[{"RegionName":"us-east-1","ReplicaStatus":"CREATION_FAILED"}]}}`})
	})
	// Recorded check: global-table-replica-already-exists-rejected
	t.Run("a table that stays in its way", func(t *testing.T) {
		runScriptEvery(t, time.Minute, updating("AWS::DynamoDB::GlobalTable", "t", one, two), provider.KindInvalid, times(14, alone, leftover)...)
	})
	// One UpdateShardCount call can at most halve the shards. Just after the call, Kinesis still reports the old count.
	// Recorded check: deep-kinesis-resharding-update-shard-count-below-half-rejected
	t.Run("a stream is halved at most, and at first described as before", func(t *testing.T) {
		runScriptEvery(t, time.Minute, updating("AWS::Kinesis::Stream", "s", `{"ShardCount":4}`, `{"ShardCount":1}`), "",
			shards("ACTIVE", "4"), exchange{"UpdateShardCount", `"TargetShardCount":2`, "{}"}, shards("ACTIVE", "4"),
			shards("UPDATING", "4"), shards("ACTIVE", "2"), shards("ACTIVE", "2"),
			exchange{"UpdateShardCount", `"TargetShardCount":1`, "{}"}, shards("ACTIVE", "2"), shards("UPDATING", "2"),
			shards("ACTIVE", "1"), shards("ACTIVE", "1"), exchange{"ListTagsForStream", "", "{}"})
	})
	// Cognito rejects a new attribute as a duplicate, because an earlier request has just added it. The update must still succeed.
	// Recorded check: add-custom-attributes-duplicate-name-rejected
	t.Run("an attribute that a late call has added", func(t *testing.T) {
		runScriptEvery(t, time.Minute, updating("AWS::Cognito::UserPool", "p", `{}`, `{"Schema":[{"Name":"a"}]}`), "",
			exchange{"DescribeUserPool", "", `{"UserPool":{"Id":"p"}}`},
			exchange{"AddCustomAttributes", "", jsonError("InvalidParameterException AttributeName: a, DataType: STRING, Error: Attribute name is not unique")},
			extended, extended)
	})
}

func TestUpdatesMatchTheRecordedBehaviorOfAWS(t *testing.T) {
	plan := func(method string) string {
		return `{"ApiStages":[{"ApiId":"a","Stage":"s","Throttle":{"` + method + `":{"RateLimit":5}}}]}`
	}
	delivery := exchange{"DescribeDeliveryStream", "", `{"DeliveryStreamDescription":{"DeliveryStreamStatus":"ACTIVE","VersionId":"7","Destinations":[{"DestinationId":"d"}]}}`}
	people := exchange{"DescribeIdentityPool", "", `{"IdentityPoolName":"n","DeveloperProviderName":"one","IdentityPoolTags":{"a":"1"}}`}
	orders := exchange{"GetTable", "", `{"Table":{"Name":"orders","DatabaseName":"shop","PartitionKeys":[{"Name":"day"}]}}`}
	// Recorded check: usage-plan-key-throttle-override-window
	t.Run("the throttle of a method", func(t *testing.T) {
		runScript(t, updating("AWS::ApiGateway::UsagePlan", "p", plan("/old/GET"), plan("/new/GET")), "",
			exchange{"GetUsagePlan", "", plan("/old/GET")},
			exchange{"UpdateUsagePlan", `[{"op":"add","path":"/apiStages/a:s/throttle/new/GET/rateLimit","value":"5"},{"op":"remove","path":"/apiStages/a:s/throttle/old/GET"}]`, "{}"},
			exchange{"GetUsagePlan", "", `{"id":"p"}`})
	})
	// Recorded check: update-stage-patch-variables, canary-deployment-promote-flow
	t.Run("a new variable and a new canary are replaced, not added", func(t *testing.T) {
		req := updating("AWS::ApiGateway::Stage", "s", `{"RestApiId":"a"}`,
			`{"RestApiId":"a","Variables":{"v":"1"},"CanarySetting":{"PercentTraffic":5}}`)
		runScript(t, req, "",
			exchange{"GetStage", "", `{"stageName":"s"}`},
			exchange{"UpdateStage", `[{"op":"replace","path":"/variables/v","value":"1"},{"op":"replace","path":"/canarySettings/percentTraffic","value":"5"}]`, "{}"},
			exchange{"GetStage", "", `{"stageName":"s"}`})
	})
	// Recorded check: cfn-appsync-graphql-api-in-place-update-serves-query-then-not-found
	t.Run("the defaults of an API may be stated", func(t *testing.T) {
		req := updating("AWS::AppSync::GraphQLApi", "a", `{"ApiType":"GRAPHQL"}`, `{"Visibility":"GLOBAL"}`)
		runScript(t, req, "", exchange{"GetGraphqlApi", "", `{"graphqlApi":{"apiId":"a"}}`}, exchange{"ListTagsForResource", "", "{}"})
	})
	t.Run("but not left", func(t *testing.T) {
		runScript(t, updating("AWS::AppSync::GraphQLApi", "a", `{}`, `{"Visibility":"PRIVATE"}`), provider.KindImmutable)
	})
	// Recorded check: update-identity-pool-developer-provider-name-immutable-rejected
	t.Run("a change that the service would drop is refused", func(t *testing.T) {
		req := updating("AWS::Cognito::IdentityPool", "p", `{"DeveloperProviderName":"one"}`,
			`{"DeveloperProviderName":"two","AllowUnauthenticatedIdentities":true}`)
		runScript(t, req, provider.KindInvalid, people, people)
	})
	// Changing DeveloperProviderName back to its value in AWS is allowed. The request must repeat the pool's name and tags, because
	// UpdateIdentityPool clears omitted fields.
	// Recorded check: update-identity-pool-full-replacement-clears-fields
	t.Run("its rollback is not, and repeats name and tags", func(t *testing.T) {
		req := updating("AWS::Cognito::IdentityPool", "p", `{"DeveloperProviderName":"two"}`,
			`{"DeveloperProviderName":"one","AllowUnauthenticatedIdentities":true}`)
		runScript(t, req, "", people, people, exchange{"UpdateIdentityPool", `"IdentityPoolName":"n","IdentityPoolTags":{"a":"1"}`, "{}"}, people)
	})
	// An update of a user pool client also sends the unchanged properties.
	// Recorded check: update-user-pool-client-reflects-changes
	t.Run("a client is sent whole", func(t *testing.T) {
		req := updating("AWS::Cognito::UserPoolClient", "p|c", `{"ExplicitAuthFlows":["F"]}`,
			`{"ExplicitAuthFlows":["F"],"IdTokenValidity":2}`)
		runScript(t, req, "",
			exchange{"DescribeUserPoolClient", "", `{"UserPoolClient":{"ClientId":"c"}}`},
			exchange{"UpdateUserPoolClient", `"ExplicitAuthFlows":["F"]`, "{}"},
			exchange{"DescribeUserPoolClient", "", `{"UserPoolClient":{"ClientId":"c"}}`})
	})
	// Recorded check: processing-configuration-parameter-normalization-and-update-replaces-block
	t.Run("a rollback resets what was added, because a destination is merged", func(t *testing.T) {
		req := updating("AWS::KinesisFirehose::DeliveryStream", "s",
			`{"ExtendedS3DestinationConfiguration":{"ProcessingConfiguration":{"Enabled":true}}}`,
			`{"ExtendedS3DestinationConfiguration":{}}`)
		req.Undoing = true
		runScript(t, req, "",
			delivery, exchange{"UpdateDestination", `{"ProcessingConfiguration":{"Enabled":false}}`, "{}"}, delivery, delivery,
			exchange{"ListTagsForDeliveryStream", "", "{}"})
	})
	// Recorded check: lifecycle-policy-round-trip
	t.Run("a policy that has gone already", func(t *testing.T) {
		req := updating("AWS::ECR::Repository", "r", `{"LifecyclePolicy":{"LifecyclePolicyText":"t"}}`, `{}`)
		runScript(t, req, "",
			exchange{"DeleteLifecyclePolicy", "", jsonError("LifecyclePolicyNotFoundException")},
			exchange{"DescribeRepositories", "", `{"repositories":[{"repositoryName":"r"}]}`},
			exchange{"ListTagsForResource", "", "{}"},
			exchange{"GetLifecyclePolicy", "", jsonError("LifecyclePolicyNotFoundException")})
	})
	// A DNS record that has both HostedZoneId and HostedZoneName is rejected without any API call.
	// Recorded check: cfn-route53-recordset-hostedzone-id-and-name-both-rejected
	t.Run("a record in two zones", func(t *testing.T) {
		req := creating("AWS::Route53::RecordSet", `{"HostedZoneId":"Z","HostedZoneName":"z.","Name":"n","Type":"A"}`)
		runScript(t, req, provider.KindInvalid)
	})
	// Recorded check: database-rename-rejected-leaves-no-database-under-new-name
	t.Run("a database keeps its name", func(t *testing.T) {
		runScript(t, updating("AWS::Glue::Database", "a", `{}`, `{"DatabaseInput":{"Name":"b"}}`), provider.KindImmutable)
	})
	t.Run("a table is known again in lower case", func(t *testing.T) {
		req := creating("AWS::Glue::Table", `{"DatabaseName":"Shop","TableInput":{"Name":"Orders","PartitionKeys":[{"Name":"Day"}]}}`)
		req.Repeat = true
		runScript(t, req, "", orders, orders)
	})
}
