package conformance

import (
	"slices"
	"strings"
)

// exemption says why some resource types can't obey one of the rules for providers that laws.go defines. docs/resource-types.md lists all
// exemptions.
type exemption struct {
	law law
	// types lists the exempt resource types, separated by spaces and without the "AWS::" prefix. The field "subjects" lists the properties
	// or API operations that may break the provider rule, also separated by spaces (see violation.subject).
	types, subjects string
	reason          string
}

// everything is a wildcard for the field exemption.subjects. It exempts all properties and API operations of a resource type from one of
// the rules that providers must obey.
const everything = "*"

func exempt(l law, typeName, subject string) bool {
	return slices.ContainsFunc(exemptions, func(e exemption) bool {
		return e.law == l && slices.Contains(strings.Fields(e.types), strings.TrimPrefix(typeName, "AWS::")) &&
			(e.subjects == everything || slices.Contains(strings.Fields(e.subjects), subject))
	})
}

var exemptions = []exemption{
	{
		onlyWhatChanged, `AppSync::DataSource AppSync::FunctionConfiguration AppSync::Resolver CloudFront::Function CloudWatch::Alarm
			Cognito::IdentityPool Cognito::IdentityPoolRoleAttachment Cognito::UserPool Cognito::UserPoolClient EC2::LaunchTemplate
			Events::EventBus Events::Rule Glue::Job Lambda::EventInvokeConfig Route53::RecordSet Scheduler::Schedule WAFv2::WebACL`, everything,
		"The API replaces the whole configuration, so an update sends every value of the template.",
	},
	{onlyWhatChanged, "SSM::Parameter StepFunctions::StateMachine", everything, "An update sends every value of the template, as AWS's handler does."},
	{
		onlyWhatChanged, "AppSync::ApiKey AppSync::GraphQLApi ElastiCache::SubnetGroup Lambda::Alias Lambda::Url RDS::DBSubnetGroup", everything,
		"The API requires some values with every update, or no source says that it keeps those that it is not sent.",
	},
	{onlyWhatChanged, "ApiGateway::Method", "Integration", "The integration maps the parameters and responses, and is put again with them."},
	{onlyWhatChanged, "ApiGatewayV2::Integration", "IntegrationType", "The API validates the other values against it."},
	{onlyWhatChanged, "ApiGatewayV2::Route", "AuthorizationType", "The API takes an authorizer only with its type."},
	{onlyWhatChanged, "ECS::Cluster", "CapacityProviders DefaultCapacityProviderStrategy", "The API requires both in one request."},
	{onlyWhatChanged, "ElasticLoadBalancingV2::ListenerRule", "Conditions", "No source says that the API takes transforms without conditions or actions."},
	{onlyWhatChanged, "IAM::Policy", everything, "A policy with another name is a new one, which the template's principals get with the template's document."},
	{onlyWhatChanged, "KMS::Key", "EnableKeyRotation", "The call that sets the rotation period also enables the rotation."},
	{onlyWhatChanged, "RDS::DBCluster RDS::DBInstance", "AllocatedStorage Iops StorageThroughput StorageType", "RDS takes the settings of the storage only together."},
	{
		onlyWhatChanged, "Pipes::Pipe", "RoleArn Enrichment EnrichmentParameters Target TargetParameters",
		"Every update requires the role. A target or an enrichment is sent together with its parameters.",
	},
	{onlyWhatChanged, "DocDB::DBCluster", "ManageMasterUserPassword", "A cluster can't have both a password from the template and a managed one."},
	{onlyWhatChanged, "EC2::VPNGatewayRoutePropagation IAM::UserToGroupAddition", everything, "Another gateway or group gets all of the template's route tables or users."},

	{changesApplied, "StepFunctions::StateMachine", "DefinitionS3Location", "A read does not download the object to compare the definition with it."},

	{
		foreignUntouched, "Lambda::LayerVersion Lambda::Version", "create",
		"A version has no tags. After an unknown outcome, an equal version that was there before is taken for the one that was published.",
	},

	{noHiddenDestruction, "EC2::VPNGatewayRoutePropagation", "DisableVgwRoutePropagation", "The old gateway stops propagating after the new one has begun."},
	{noHiddenDestruction, "IAM::Policy", "DeleteRolePolicy DeleteUserPolicy DeleteGroupPolicy", "A renamed policy is deleted under its old name after it is put under the new one."},
	{noHiddenDestruction, "Scheduler::Schedule", "DeleteSchedule", "The API can't move a schedule, so it is created in the new group and then deleted in the old one."},

	{grantBeforeRevoke, "IAM::InstanceProfile", "Roles", "A profile has room for one role."},
}
