package services

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

// The comments name the checks of aws/aws-emulator-evaluation-suite. A minute passes at every wait.

func TestWhatIsRefusedOrNotShownForAWhileIsWaitedFor(t *testing.T) {
	const (
		certificate = "CertificateManager::Certificate"
		held        = "DeleteCertificate => ResourceInUseException\nDescribeCertificate => " + `{"Certificate":{"InUseBy":["arn:aws:elasticloadbalancing:eu-west-1:999999999999:b"]}}` + "\n"
		alone       = `DescribeTable => {"Table":{"TableStatus":"ACTIVE"}}` + "\n"
		leftover    = alone + "UpdateTable us-east-1 => ValidationException Failed to create a the new replica of table\n"
		one, two    = `{"Replicas":[{"Region":"eu-west-1"}]}`, `{"Replicas":[{"Region":"eu-west-1"},{"Region":"us-east-1"}]}`
	)
	shards := func(state, count string) string {
		return `DescribeStreamSummary => {"StreamDescriptionSummary":{"StreamStatus":"` + state + `","OpenShardCount":` + count + "}}\n"
	}
	holdAll(t,
		// delete-stage-with-base-path-mapping-conflict
		dialogue{name: "a deleted domain name holds its certificate", typeName: certificate, id: "c", calls: strings.Repeat(held, 10) + "DeleteCertificate"},
		dialogue{name: "one that stays is not waited for without end", typeName: certificate, id: "c", fails: provider.KindDependencyViolation,
			calls: strings.Repeat(held, 13) + "DeleteCertificate => ResourceInUseException"},
		dialogue{name: "nor the account's own balancer at all", typeName: certificate, id: "c", fails: provider.KindDependencyViolation,
			calls: strings.Replace(held, "999999999999", "123456789012", 1)},
		dialogue{name: "nor the record of a certificate that is issued without", typeName: certificate,
			properties: `{"DomainName":"d","ValidationMethod":"DNS","DomainValidationOptions":[{"DomainName":"d","HostedZoneId":"Z"}]}`,
			calls:      `RequestCertificate => {"CertificateArn":"c"}` + strings.Repeat("\n"+`DescribeCertificate => {"Certificate":{"Status":"ISSUED"}}`, 2) + "\nListTagsForCertificate"},
		// webacl-association-lifecycle-associate-disassociate-reassociate
		dialogue{name: "a new ACL", typeName: "WAFv2::WebACLAssociation", properties: `{"ResourceArn":"r","WebACLArn":"w"}`,
			calls: strings.Repeat("AssociateWebACL => WAFUnavailableEntityException\n", 5) + `AssociateWebACL
			GetWebACLForResource => {}
			GetWebACLForResource => {"WebACL":{"ARN":"w"}}`},
		// global-table-lifecycle-create-describe-update
		dialogue{name: "a replica is asked for until it is taken, and followed to its end", typeName: "DynamoDB::GlobalTable", id: "t", previous: one, properties: two,
			fails: provider.KindTimeout, calls: alone + alone + "UpdateTable => AccessDeniedException The security token included in the request is invalid.\n" + leftover + alone + `UpdateTable us-east-1
			DescribeTable => {"Table":{"Replicas":[{"RegionName":"us-east-1","ReplicaStatus":"CREATION_FAILED"}]}}`},
		// global-table-replica-already-exists-rejected
		dialogue{name: "a table that stays in its way", typeName: "DynamoDB::GlobalTable", id: "t", previous: one, properties: two,
			fails: provider.KindInvalid, calls: alone + strings.Repeat(leftover, 4)},
		// deep-kinesis-resharding-update-shard-count-below-half-rejected
		dialogue{name: "a stream is halved at most, and at first described as before", typeName: "Kinesis::Stream", id: "s", previous: `{"ShardCount":4}`, properties: `{"ShardCount":1}`,
			calls: shards("ACTIVE", "4") + "UpdateShardCount \"TargetShardCount\":2\n" + shards("ACTIVE", "4") + shards("UPDATING", "4") + strings.Repeat(shards("ACTIVE", "2"), 2) +
				"UpdateShardCount \"TargetShardCount\":1\n" + shards("ACTIVE", "2") + shards("UPDATING", "2") + strings.Repeat(shards("ACTIVE", "1"), 2) + "ListTagsForStream"},
		// add-custom-attributes-duplicate-name-rejected
		dialogue{name: "an attribute that a late call has added", typeName: "Cognito::UserPool", id: "p", previous: `{}`, properties: `{"Schema":[{"Name":"a"}]}`,
			calls: `DescribeUserPool => {"UserPool":{"Id":"p"}}
			AddCustomAttributes => InvalidParameterException AttributeName: a, DataType: STRING, Error: Attribute name is not unique` +
				strings.Repeat("\n"+`DescribeUserPool => {"UserPool":{"SchemaAttributes":[{"Name":"custom:a"}]}}`, 2)},
	)
}

func TestUpdatesAreSentAsTheServicesWereSeenToTakeThem(t *testing.T) {
	plan := func(method string) string {
		return `{"ApiStages":[{"ApiId":"a","Stage":"s","Throttle":{"` + method + `":{"RateLimit":5}}}]}`
	}
	const (
		delivery = `DescribeDeliveryStream => {"DeliveryStreamDescription":{"DeliveryStreamStatus":"ACTIVE","VersionId":"7","Destinations":[{"DestinationId":"d"}]}}` + "\n"
		people   = `DescribeIdentityPool => {"IdentityPoolName":"n","DeveloperProviderName":"one","IdentityPoolTags":{"a":"1"}}` + "\n"
		orders   = `GetTable => {"Table":{"Name":"orders","DatabaseName":"shop","PartitionKeys":[{"Name":"day"}]}}` + "\n"
	)
	holdAll(t,
		// usage-plan-key-throttle-override-window
		dialogue{name: "the throttle of a method", typeName: "ApiGateway::UsagePlan", id: "p", previous: plan("/old/GET"), properties: plan("/new/GET"),
			calls: "GetUsagePlan => " + plan("/old/GET") + `
			UpdateUsagePlan [{"op":"add","path":"/apiStages/a:s/throttle/new/GET/rateLimit","value":"5"},{"op":"remove","path":"/apiStages/a:s/throttle/old/GET"}]
			GetUsagePlan => {"id":"p"}`},
		// update-stage-patch-variables, canary-deployment-promote-flow
		dialogue{name: "a new variable and a new canary are replaced, not added", typeName: "ApiGateway::Stage", id: "s",
			previous: `{"RestApiId":"a"}`, properties: `{"RestApiId":"a","Variables":{"v":"1"},"CanarySetting":{"PercentTraffic":5}}`,
			calls: `GetStage => {"stageName":"s"}
			UpdateStage [{"op":"replace","path":"/variables/v","value":"1"},{"op":"replace","path":"/canarySettings/percentTraffic","value":"5"}]
			GetStage => {"stageName":"s"}`},
		// cfn-appsync-graphql-api-in-place-update-serves-query-then-not-found
		dialogue{name: "the defaults of an API may be stated", typeName: "AppSync::GraphQLApi", id: "a", previous: `{"ApiType":"GRAPHQL"}`, properties: `{"Visibility":"GLOBAL"}`,
			calls: `GetGraphqlApi => {"graphqlApi":{"apiId":"a"}}` + "\nListTagsForResource"},
		dialogue{name: "but not left", typeName: "AppSync::GraphQLApi", id: "a", previous: `{}`, properties: `{"Visibility":"PRIVATE"}`, fails: provider.KindImmutable},
		// update-identity-pool-developer-provider-name-immutable-rejected
		dialogue{name: "a change that the service would drop is refused", typeName: "Cognito::IdentityPool", id: "p", fails: provider.KindInvalid, calls: people,
			previous: `{"DeveloperProviderName":"one"}`, properties: `{"DeveloperProviderName":"two","AllowUnauthenticatedIdentities":true}`},
		// update-identity-pool-full-replacement-clears-fields
		dialogue{name: "its rollback is not, and repeats name and tags", typeName: "Cognito::IdentityPool", id: "p",
			previous: `{"DeveloperProviderName":"two"}`, properties: `{"DeveloperProviderName":"one","AllowUnauthenticatedIdentities":true}`,
			calls: people + `UpdateIdentityPool "IdentityPoolName":"n","IdentityPoolTags":{"a":"1"}` + "\n" + people},
		// update-user-pool-client-reflects-changes
		dialogue{name: "a client is sent whole", typeName: "Cognito::UserPoolClient", id: "p|c", previous: `{"ExplicitAuthFlows":["F"]}`, properties: `{"ExplicitAuthFlows":["F"],"IdTokenValidity":2}`,
			calls: `UpdateUserPoolClient "ExplicitAuthFlows":["F"]
			DescribeUserPoolClient => {"UserPoolClient":{"ClientId":"c"}}`},
		// processing-configuration-parameter-normalization-and-update-replaces-block
		dialogue{name: "a rollback resets what was added, because a destination is merged", undoing: true, typeName: "KinesisFirehose::DeliveryStream", id: "s",
			previous: `{"ExtendedS3DestinationConfiguration":{"ProcessingConfiguration":{"Enabled":true}}}`, properties: `{"ExtendedS3DestinationConfiguration":{}}`,
			calls: delivery + `UpdateDestination {"ProcessingConfiguration":{"Enabled":false}}` + "\n" + delivery + delivery + "ListTagsForDeliveryStream"},
		// lifecycle-policy-round-trip
		dialogue{name: "a policy that has gone already", typeName: "ECR::Repository", id: "r", previous: `{"LifecyclePolicy":{"LifecyclePolicyText":"t"}}`, properties: `{}`,
			calls: `DeleteLifecyclePolicy => LifecyclePolicyNotFoundException
			DescribeRepositories => {"repositories":[{"repositoryName":"r"}]}
			ListTagsForResource
			GetLifecyclePolicy => LifecyclePolicyNotFoundException`},
		// cfn-route53-recordset-hostedzone-id-and-name-both-rejected
		dialogue{name: "a record in two zones", typeName: "Route53::RecordSet", properties: `{"HostedZoneId":"Z","HostedZoneName":"z.","Name":"n","Type":"A"}`, fails: provider.KindInvalid},
		// database-rename-rejected-leaves-no-database-under-new-name
		dialogue{name: "a database keeps its name", typeName: "Glue::Database", id: "a", previous: `{}`, properties: `{"DatabaseInput":{"Name":"b"}}`, fails: provider.KindImmutable},
		dialogue{name: "a table is known again in lower case", typeName: "Glue::Table", repeat: true, calls: orders + orders,
			properties: `{"DatabaseName":"Shop","TableInput":{"Name":"Orders","PartitionKeys":[{"Name":"Day"}]}}`},
	)
}
