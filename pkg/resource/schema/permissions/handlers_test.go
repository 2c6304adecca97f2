package permissions

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/providers/coverage"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// handlerWrites returns the IAM write actions of CloudFormation's handlers, by type and operation.
func handlerWrites(t *testing.T) map[string]map[string][]string {
	t.Helper()
	data, err := os.ReadFile("testdata/writes.txt")
	if err != nil {
		t.Fatal(err)
	}
	writes := map[string]map[string][]string{}
	for line := range strings.Lines(string(data)) {
		fields := strings.Fields(line)
		if writes[fields[0]] == nil {
			writes[fields[0]] = map[string][]string{}
		}
		writes[fields[0]][fields[1]] = fields[2:]
	}
	return writes
}

var (
	reads    = regexp.MustCompile(`(?i):(Batch)?(Get|Describe|List|Head)`)
	removing = regexp.MustCompile(`(?i):(Delete|Deregister|Detach|Disable|Disassociate|Release|Remove|Revoke|ScheduleKeyDeletion|Terminate|Unsubscribe|Untag)`)
)

// providerCalls reports whether the SDK provider of a type calls an IAM action during an operation. direct.txt does not say which operation
// uses an action, so providerCalls decides by the action's verb. A delete is assumed to use only actions that remove something, a create
// only the other actions, and an update both kinds. If CloudFormation's handler removes something during a create, or makes another kind of
// write during a delete, the result is therefore false. Such a side effect needs review.
func providerCalls(typeName, operation, action string) bool {
	if operation != "update" && removing.MatchString(action) != (operation == "delete") {
		return false
	}
	for _, actions := range direct()[typeName] {
		if slices.ContainsFunc(strings.Fields(actions), func(own string) bool { return strings.EqualFold(strings.TrimPrefix(own, "~"), action) }) {
			return true
		}
	}
	return false
}

// explanation says why an SDK provider omits write actions that CloudFormation's handler may call.
type explanation struct {
	// Each of these fields is a regular expression that must match the whole name. An empty field matches everything. Type names omit the
	// prefix "AWS::".
	types, operations, actions string
	reason                     string
}

func (e explanation) covers(typeName, operation, action string) bool {
	matches := func(pattern, name string) bool {
		return pattern == "" || regexp.MustCompile("^(?:"+pattern+")$").MatchString(name)
	}
	return matches(e.types, strings.TrimPrefix(typeName, "AWS::")) && matches(e.operations, operation) && matches(e.actions, action)
}

// TestEveryWriteOfAHandlerIsMadeOrExplained compares the permissions of CloudFormation's handlers with the actions of the SDK providers.
// A write that only the handler makes can be a side effect that templates rely on.
func TestEveryWriteOfAHandlerIsMadeOrExplained(t *testing.T) {
	writes, used := handlerWrites(t), map[int]bool{}
	for _, name := range coverage.Load().Types() {
		var all []string
		for operation, actions := range writes[name] {
			all = append(all, actions...)
			var lacking []string
			for _, action := range actions {
				if providerCalls(name, operation, action) {
					continue
				}
				i := slices.IndexFunc(explanations, func(e explanation) bool { return e.covers(name, operation, action) })
				used[i] = true
				if i < 0 {
					lacking = append(lacking, action)
				}
			}
			if len(lacking) > 0 {
				t.Errorf("%s %s: nothing explains %s", name, operation, strings.Join(lacking, " "))
			}
		}
		for _, action := range Handlers(name) {
			if !reads.MatchString(action) && !slices.Contains(all, action) && !onlyToRead.MatchString(action) {
				t.Errorf("testdata/writes.txt lacks %s of %s: run internal/tools/schemagen/writes.py", action, name)
			}
		}
	}
	for i, e := range explanations {
		if !used[i] {
			t.Errorf("no handler needs the explanation %+v", e)
		}
	}
}

// TestEveryWriteOfAProviderIsAHandlersOrExplained finds the write actions that an SDK provider calls, but that CloudFormation's handlers
// have no permission for. Each needs an explanation in ownWrites, because it can be a side effect that no template expects.
func TestEveryWriteOfAProviderIsAHandlersOrExplained(t *testing.T) {
	used := map[int]bool{}
	for _, name := range coverage.Load().Types() {
		allowed := Handlers(name)
		if len(allowed) == 0 {
			continue // The CloudFormation registry lists no permissions for this resource type, so there is nothing to compare.
		}
		for _, actions := range direct()[name] {
			for action := range strings.FieldsSeq(strings.ReplaceAll(actions, "~", "")) {
				if reads.MatchString(action) || slices.ContainsFunc(allowed, func(a string) bool { return strings.EqualFold(a, action) }) {
					continue
				}
				i := slices.IndexFunc(ownWrites, func(e explanation) bool { return e.covers(name, "", action) })
				used[i] = true
				if i < 0 {
					t.Errorf("%s needs %s, which its handlers lack: want an explanation in ownWrites", name, action)
				}
			}
		}
	}
	for i, e := range ownWrites {
		if !used[i] {
			t.Errorf("no provider needs the explanation %+v", e)
		}
	}
}

// A role that may deploy a database through Cloud Control has only the actions of its handlers. Those must cover the SDK provider's
// delete, and the update with which a preview turns the deletion protection off.
func TestThePermissionsOfHandlersCoverTheDeleteOfADatabase(t *testing.T) {
	for _, name := range coverage.Load().Types() {
		if !resourcetype.HandlersOf(name).DeletedBySDK {
			continue
		}

		needs, _ := Direct(name, map[string]any{"GlobalClusterIdentifier": "world"})
		for _, n := range needs {
			if !slices.Contains(Handlers(name), n.Action) {
				t.Errorf("the handlers of %s lack %s", name, n.Action)
			}
		}
	}
}

// ownWrites explains the write actions that an SDK provider calls but CloudFormation's handlers do not.
var ownWrites = []explanation{
	{"", "", "iam:PassRole|codedeploy:RegisterApplicationRevision", checked},
	{"SecretsManager::Secret", "", "secretsmanager:UpdateSecretVersionStage", "a rollback restores the earlier version"},
	{"ApiGateway::Method|ApiGatewayV2::Api", "", "apigateway:(PATCH|TagResource|UntagResource)", otherCall},
	{"AutoScaling::AutoScalingGroup", "", "ec2:CreateTags", checked},
	{"AutoScaling::AutoScalingGroup", "", "autoscaling:TerminateInstanceInAutoScalingGroup", "a rolling update replaces instances"},
	{`EC2::SecurityGroup\w*`, "", "ec2:ModifySecurityGroupRules", otherCall},
	{"EC2::(SecurityGroup|Subnet)", "", "ec2:DeleteNetworkInterface", "a deleted function leaves network interfaces, which block the delete"},
	{"EC2::SecurityGroup(Egress|Ingress)|IAM::(InstanceProfile|ManagedPolicy)", "", `ec2:CreateTags|iam:Tag\w+`, "the create sets the mark"},
	{"Lambda::Version", "", "lambda:DeleteProvisionedConcurrencyConfig", "it removes the provisioned concurrency that the template had"},
	{"S3::Bucket", "", "s3:DeleteObjectVersion", "it empties a bucket that has autoDeleteObjects"},
}

// onlyToRead matches the KMS actions that a handler needs only in order to read a resource.
var onlyToRead = regexp.MustCompile(`^kms:`)

const (
	checked            = "IAM checks the permission, or the service uses it, during a call that both make; it is not a call of its own"
	unhandled          = "it is for a property that the SDK provider leaves to Cloud Control"
	leftToCloudControl = "it is for an update that the SDK provider leaves to Cloud Control"
	otherCall          = "the SDK provider has the same effect with another call"
	sameCall           = "the SDK provider makes the same call in this operation"
	noProperty         = "no property of the type, as Slipway's schema has it, asks for it"
	nothingToRemove    = "a new resource has nothing to remove"
	tags               = "the tags of a resource go with it"
)

// explanations says why SDK providers omit write actions of CloudFormation's handlers. The first entry that matches applies. If an entry's
// reason is a string literal and not one of the constants above, the provider really behaves differently from CloudFormation.
var explanations = []explanation{
	{"", "", `iam:(PassRole|CreateServiceLinkedRole)|kms:(CreateGrant|RetireGrant|RevokeGrant|Decrypt|Encrypt|ReEncrypt\w*|GenerateDataKey\w*)`, checked},
	{"", "create", `ec2:DeleteTags|iam:UntagRole|rds:RemoveTagsFromResource|wafv2:UntagResource|dynamodb:DisableKinesisStreamingDestination|ec2:DisassociateIamInstanceProfile|s3:DeleteObject`, nothingToRemove},
	{"", "delete", `ec2:CreateTags|iam:TagRole|kinesis:UntagResource`, tags},

	{"ApiGateway::Deployment|ApiGatewayV2::Api", "", "apigateway:PUT", unhandled},
	{"ApiGateway::Resource|ApiGatewayV2::(Integration|Route)", "update", "apigateway:(PATCH|PUT)", noProperty},
	{"ApiGateway::UsagePlan", "delete", "apigateway:PATCH", sameCall},
	{"ApplicationAutoScaling::ScalableTarget", "", `cloudwatch:\w+Alarms?|lambda:\w+ProvisionedConcurrencyConfig`, checked},
	{"AutoScaling::AutoScalingGroup", "delete", "autoscaling:UpdateAutoScalingGroup", sameCall},
	{"AutoScaling::AutoScalingGroup", "", `autoscaling:\w+(TrafficSources|LifecycleHook)|vpc-lattice:\w+Targets`, unhandled},
	{"AutoScaling::AutoScalingGroup", "", `cloudwatch:PutMetricAlarm|managed-fleets:\w+`, noProperty},
	{"CertificateManager::Certificate", "create", "acm-pca:IssueCertificate", checked},
	{"CloudFront::Distribution", "", "cloudfront:(CreateConnectionGroup|CreateDistributionWithTags)", checked},
	{"CloudFront::Distribution", "update", "cloudfront:UpdateDistributionWithStagingConfig", "the SDK provider updates a distribution itself, and never promotes a staging distribution"},
	{"Cognito::IdentityPool", "", `cognito-sync:Set\w+`, unhandled},
	{"Cognito::IdentityPoolRoleAttachment", "delete", "cognito-identity:SetIdentityPoolRoles", sameCall},
	{"Cognito::UserPoolClient", "", "iam:(Put|Delete)RolePolicy", "the SDK provider writes no role policy; Cognito itself extends its service-linked role for analytics"},
	{"Cognito::UserPoolClient|ElasticLoadBalancingV2::TargetGroup", "", `secretsmanager:\w+`, noProperty},

	{"DynamoDB::(Global)?Table", "", `dynamodb:(BatchWriteItem|DeleteItem|PutItem|UpdateItem|Query|Scan|(Associate|Disassociate|Create)TableReplica)|kinesis:PutRecords`, checked},
	{"DynamoDB::Table", "create", `dynamodb:ImportTable|logs:(CreateLog\w+|PutLogEvents|PutRetentionPolicy)`, unhandled},
	{"DynamoDB::GlobalTable", "", `application-autoscaling:\w+|dynamodb:UpdateTableReplicaAutoScaling`, unhandled},
	{"DynamoDB::GlobalTable", "", `dynamodb:(\w+KinesisStreamingDestination|\w+ResourcePolicy|UpdateContributorInsights)`, sameCall},
	{"DynamoDB::GlobalTable", "", "cloudwatch:PutMetricData", noProperty},

	{"EC2::EIP|EC2::VPC|EC2::Volume", "", "ec2:(AcceptAddressTransfer|CreateVpcEncryptionControl|CopyVolumes|ModifyVolumeAttribute)", unhandled},
	{"EC2::FlowLog", "create", "s3:PutBucketPolicy", checked},
	{"EC2::Instance", "", "ec2:(Attach|Detach)Volume|ssm:(Create|Delete)Association", unhandled},
	{"EC2::Instance", "create", "ec2:Modify(InstancePlacement|PrivateDnsNameOptions)", otherCall},
	{"EC2::Instance", "update", "ec2:Modify(InstancePlacement|PrivateDnsNameOptions)", leftToCloudControl},
	{"EC2::Instance", "update", "ec2:ModifyInstanceMaintenanceOptions", noProperty},
	{"EC2::NatGateway", "update", `ec2:\w+NatGatewayAddress`, unhandled},
	{"EC2::SecurityGroup(Egress)?", "create", "ec2:RevokeSecurityGroupEgress", sameCall},
	{`EC2::SecurityGroup\w*`, "update", `ec2:UpdateSecurityGroupRuleDescriptions\w+`, otherCall},
	{"EC2::SecurityGroup", "update", "ec2:(Modify|Reset)SecurityGroupAttribute", noProperty},
	{"EC2::SubnetRouteTableAssociation", "create", "ec2:ReplaceRouteTableAssociation", "a create fails if somebody else has associated the subnet; Slipway deletes its own association first"},
	{"EC2::VPCEndpoint", "", "vpc-lattice:CreateServiceNetworkVpcEndpointAssociation|vpce:AllowMultiRegion", checked},
	{"EC2::Volume", "delete", "ec2:CreateSnapshot", sameCall},

	{"ECS::Cluster", "update", "ecs:UpdateClusterSettings", otherCall},
	{"ECS::Cluster", "update", "ecs:PutAccountSetting(Default)?", noProperty},
	{"ECS::Service", "update", "ecs:StopServiceDeployment", "the SDK provider does not stop a deployment that is under way"},
	{"EFS::FileSystem", "", `elasticfilesystem:(\w+ReplicationConfiguration|UpdateFileSystemProtection)`, unhandled},
	{"EFS::FileSystem|IAM::Role|Kinesis::Stream|S3::Bucket", "update", "elasticfilesystem:DeleteTags|iam:UpdateRoleDescription|kinesis:(Tag|Untag)Resource|s3:UntagResource", otherCall},

	{`ElastiCache::\w+`, "", `elasticache:CreateSnapshot|firehose:\w+|logs:\w+`, checked},
	{"ElastiCache::CacheCluster", "create", "elasticache:DeleteCacheCluster", "the engine deletes what a failed create has left"},
	{"ElastiCache::CacheCluster", "update", "elasticache:RebootCacheCluster", "the SDK provider does not reboot a cluster, so a parameter that needs a reboot stays pending"},
	{"ElastiCache::ReplicationGroup", "update", `elasticache:((Create|Delete)CacheCluster|\w+ReplicaCount|ModifyReplicationGroupShardConfiguration)`, leftToCloudControl},
	{"ElasticLoadBalancingV2::LoadBalancer", "", "ec2:ValidateSecurityGroupQuotasForInterface", checked},
	{"ElasticLoadBalancingV2::LoadBalancer", "", "elasticloadbalancing:Modify(CapacityReservation|IpPools)", unhandled},
	{"Events::EventBus", "delete", "events:UpdateEventBus", "the SDK provider deletes a bus without changing it first, as the published handler does"},

	{"Glue::(Database|Table)", "", "glue:PassConnection|lakeformation:CreateTable", checked},
	{"Glue::Database", "", "glue:(Create|Update|Delete)Connection", noProperty},
	{"Glue::Table", "", "s3:PutObject", unhandled},
	{"Glue::Table", "", "glue:(CreateTable|UpdateDatabase)", noProperty},
	{"IAM::User", "delete", "iam:DeleteAccessKey", "an access key that somebody else has created stays, and fails the delete of its user"},
	{"Kinesis::Stream", "", "kinesis:Update(MaxRecordSize|StreamWarmThroughput|StreamRecordDistributionStrategy)", unhandled},
	{"KMS::Key", "create", "kms:DisableKey", sameCall},
	{"Lambda::(Function|Version)", "", "lambda:(PassCapacityProvider|PutFunctionScalingConfig|PublishVersion)", unhandled},
	{"Lambda::Function", "", "lambda:AssociateRuntimeAlias", noProperty},
	{"Logs::LogGroup", "", "firehose:TagDeliveryStream|logs:CreateLogDelivery", checked},
	{"Logs::LogGroup", "", "logs:(Put|Delete)ResourcePolicy", unhandled},

	{"RDS::DB(Cluster|Instance)", "", "secretsmanager:(CreateSecret|TagResource)", checked},
	{"RDS::DB(Cluster|Instance)", "delete", "rds:(AddTagsToResource|CreateDB(Cluster)?Snapshot)", checked},
	{"RDS::DB(Cluster|Instance)", "", `rds:(\w+Role(To|From)DB\w+|Restore\w+|\w+ReadReplica|\w+AutomatedBackupsReplication)`, unhandled},
	{"RDS::DBCluster", "", "rds:(Create|Modify|Delete)DBInstance", checked},
	{"RDS::DBCluster", "create", "rds:EnableHttpEndpoint", otherCall},
	{"RDS::DBCluster", "update", "rds:(Enable|Disable)HttpEndpoint", leftToCloudControl},
	{"RDS::DBCluster", "", "rds:(Enable|Disable)(InternetAccessGateway|VpcNetworking)", noProperty},
	{"Route53::HostedZone", "", `route53:(\w+QueryLoggingConfig|UpdateHostedZoneFeatures)`, unhandled},
	{"Route53::HostedZone", "update", "route53:UpdateHostedZoneTier", noProperty},
	{"Route53::RecordSet|SNS::TopicPolicy|SQS::QueuePolicy", "delete", "route53:ChangeResourceRecordSets|sns:SetTopicAttributes|sqs:SetQueueAttributes", sameCall},

	// These are names of API operations. The handler's permissions list them in addition to the IAM actions that authorize those operations.
	{"S3::Bucket", "", "s3:(PutBucketReplication|PutObjectLockConfiguration|DeleteBucket(Cors|Encryption|Lifecycle|Replication))", sameCall},
	{"S3::Bucket", "", `s3:(\w+(Analytics|IntelligentTiering|Metrics|Table)Configuration|PutBucketAbac)|s3tables:\w+`, unhandled},
	{"S3::Bucket", "", "s3:(PutBucketDefaultStorageClass|PutObjectAcl)", noProperty},
	{"WAFv2::WebACLAssociation", "", `[\w-]+:\w*Web(ACL|Acl)\w*|wafv2:PutPermissionPolicy`, checked},

	{"DAX::Cluster", "create", "ec2:(Create|Delete)NetworkInterface", checked},
	{"DAX::Cluster", "create", "dax:Create(Parameter|Subnet)Group", noProperty},
	{"DocDB::DBCluster", "", "secretsmanager:(CreateSecret|RotateSecret|TagResource)|rds:(CreateDBClusterSnapshot|DeleteDBInstance)", checked},
	{"DocDB::DBCluster", "update", "rds:RemoveFromGlobalCluster", "the SDK provider refuses a change of GlobalClusterIdentifier"},
	{"DocDB::DBCluster", "delete", "rds:DeleteDBClusterSnapshot", "the SDK provider never deletes a snapshot"},
	{"EC2::ClientVpnEndpoint", "", `ec2:\w+ClientVpnEndpointAuthorizationPolicy`, "the plan refuses an endpoint with an AuthorizationPolicy"},
	{"Pipes::Pipe", "", `firehose:TagDeliveryStream|logs:\w+|s3:PutBucketPolicy`, checked},
	{"Lambda::EventInvokeConfig", "update", "lambda:UpdateFunctionEventInvokeConfig", otherCall},
	{"LakeFormation::Resource", "", "iam:PutRolePolicy", checked},
}
