package resourcetype

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// This file has the facts that can be derived from a type's service or name suffix. They also apply to new types that have no Facts entry.

// serviceOf returns "SQS" for "AWS::SQS::Queue". For a third party's type it returns the organization.
func serviceOf(typeName string) string {
	service, _, _ := strings.Cut(strings.TrimPrefix(typeName, "AWS::"), "::")
	return service
}

// IsGlobalService reports whether a service, such as "IAM", has one endpoint and one rate limit for all regions.
func IsGlobalService(service string) bool {
	return slices.Contains([]string{"IAM", "Route53", "CloudFront", "Organizations"}, service)
}

// IsAccessService reports whether the resources of a service, such as "IAM", decide what a role or another service may do.
func IsAccessService(service string) bool { return service == "IAM" || service == "KMS" }

// IsResourcePolicy reports whether the resources of a type are the resource policy of another resource, or a statement of it.
func IsResourcePolicy(typeName string) bool {
	if strings.HasSuffix(typeName, "Policy") {
		return resourcePolicy().MatchString(typeName)
	}
	return Of(typeName).Access.Form == FunctionPermission
}

var resourcePolicy = lazy.Regexp(`^AWS::\w+::\w*(Resource|Bucket|AccessPoint|Queue|Topic|Inline|EventBus|Registry)Policy$`)

// HasGlobalID reports whether a physical ID means the same resource in every region.
func HasGlobalID(typeName string) bool {
	service := serviceOf(typeName)
	return service == "S3" || IsGlobalService(service)
}

// SpansRegions reports whether the names and the quota of a type apply to a whole account, and not to each region.
func SpansRegions(typeName string) bool {
	return typeName == S3Bucket || strings.HasPrefix(typeName, "AWS::IAM::") || strings.HasPrefix(typeName, "AWS::CloudFront::")
}

// FoundByListing reports whether the physical ID can't be derived from a resource's name, so that the resource can be found only with a
// list call.
func FoundByListing(typeName string) bool {
	return typeName == "AWS::SQS::Queue" || strings.HasPrefix(typeName, "AWS::ElasticLoadBalancingV2::")
}

// ARNEndsWithID reports whether a resource's ARN ends with its generated physical ID, as in vpc/vpc-0a1b2c3d.
func ARNEndsWithID(typeName string) bool { return strings.HasPrefix(typeName, "AWS::EC2::") }

// ARNHasIDAfterName reports whether a resource's name is the second to last segment of its ARN.
func ARNHasIDAfterName(typeName string) bool {
	return strings.HasPrefix(typeName, "AWS::ElasticLoadBalancingV2::")
}

// TargetsIgnoreCase reports whether resources of the given type ignore letter case in the names of the IAM roles, users and groups that
// they refer to.
func TargetsIgnoreCase(typeName string) bool { return strings.HasPrefix(typeName, "AWS::IAM::") }

// UpgradesMinorVersions reports whether AWS changes the EngineVersion of a resource that has AutoMinorVersionUpgrade.
func UpgradesMinorVersions(typeName string) bool { return strings.HasPrefix(typeName, "AWS::RDS::") }

// MayDefaultToSnapshot reports whether some resources of the type's service have a default DeletionPolicy of Snapshot instead of Delete.
func MayDefaultToSnapshot(typeName string) bool { return strings.HasPrefix(typeName, "AWS::RDS::") }

// StatementsMatchRequests reports whether a type's Statement fields are firewall match conditions rather than IAM policy statements.
func StatementsMatchRequests(typeName string) bool {
	return strings.HasPrefix(typeName, "AWS::WAFv2::")
}

// ContentIsPolicy reports whether the property Content is an access policy.
func ContentIsPolicy(typeName string) bool {
	return strings.HasPrefix(typeName, "AWS::Organizations::")
}

// IsPolicy reports whether a type is one of the many AWS types named "…Policy". Most of them attach a policy to another resource.
func IsPolicy(typeName string) bool {
	return strings.HasPrefix(typeName, "AWS::") && strings.HasSuffix(typeName, "Policy")
}

// IsAttachedGrant reports whether a resource type is a policy, a permission or a security group rule. A resource of such a type controls
// access for the resources that it depends on.
func IsAttachedGrant(typeName string) bool {
	return !strings.HasSuffix(typeName, "ScalingPolicy") &&
		slices.ContainsFunc([]string{"Policy", "Permission", "Ingress", "Egress"}, func(end string) bool { return strings.HasSuffix(typeName, end) })
}

// IsCredential reports whether a resource of a type lets somebody authenticate for as long as it exists.
func IsCredential(typeName string) bool {
	return slices.ContainsFunc([]string{"::AccessKey", "::ApiKey", "::UsagePlanKey", "::User", "::UserPoolUser", "::UserPoolClient"}, func(end string) bool {
		return strings.HasSuffix(typeName, end)
	})
}

// IsScalingPolicy reports whether a type is a scaling policy. An alarm that refers to such a policy triggers auto scaling.
func IsScalingPolicy(typeName string) bool { return strings.HasSuffix(typeName, "::ScalingPolicy") }

// IsGateway reports whether a type is a gateway. A gateway becomes part of a VPC when a gateway attachment refers to it.
func IsGateway(typeName string) bool { return strings.HasSuffix(typeName, "Gateway") }

// ConsoleFindsARN reports whether the AWS Management Console can look up a resource's ARN. The ARN of a nested stack does not refer to a
// real CloudFormation stack, and a custom resource can return any text.
func ConsoleFindsARN(typeName string) bool {
	return strings.HasPrefix(typeName, "AWS::") && !strings.HasPrefix(typeName, "AWS::CloudFormation::")
}

// quotaServices lists the services whose Service Quotas code matches the service name in their resource types, such as "ecs" for
// AWS::ECS::Service.
const quotaServices = "apigateway autoscaling dynamodb ec2 ecr ecs eks events kinesis kms lambda logs rds s3 secretsmanager sns sqs ssm"

// networking matches the types whose quotas belong to "vpc", not to "ec2".
var networking = lazy.Regexp(`^AWS::EC2::(VPC|Subnet|Route|NatGateway|InternetGateway|SecurityGroup|Network)`)

// QuotaService returns the service code under which Service Quotas lists the quotas of a type, or "" if it is not known.
func QuotaService(typeName string) string {
	if networking().MatchString(typeName) {
		return "vpc"
	}
	if service := strings.ToLower(serviceOf(typeName)); slices.Contains(strings.Fields(quotaServices), service) {
		return service
	}
	return ""
}

// PassedToService returns the service principal that receives a resource's role (iam:PassedToService), or "" if it is not known.
func PassedToService(typeName string) string {
	if !strings.HasPrefix(typeName, "AWS::") {
		return ""
	}
	return passedTo[serviceOf(typeName)]
}

var passedTo = map[string]string{
	"Events": "events.amazonaws.com", "IAM": "ec2.amazonaws.com", "Lambda": "lambda.amazonaws.com", "S3": "s3.amazonaws.com",
	"Scheduler": "scheduler.amazonaws.com", "StepFunctions": "states.amazonaws.com",
}

// IsEncryptionKey reports whether other resources' data can't be read without a resource of the type.
func IsEncryptionKey(typeName string) bool {
	return typeName == "AWS::KMS::Key" || typeName == "AWS::KMS::ReplicaKey"
}

// IsSharedSetting reports whether a region or an account has only one resource of the type, which all its stacks share.
func IsSharedSetting(typeName string, primaryIdentifier []string) bool {
	byAccount := slices.Contains([]string{"AccountId", "RegistryId"}, strings.Join(primaryIdentifier, "|")) && typeName != "AWS::Organizations::Account"
	return byAccount || Of(typeName).Identity.IsRegionSetting || slices.ContainsFunc(Of(typeName).Slots, func(s Slot) bool { return s.On == "" })
}

// IsElasticIP reports whether a type is that of an Elastic IP address.
func IsElasticIP(typeName string) bool { return typeName == "AWS::EC2::EIP" }

// IsBucketPolicy reports whether a type is that of a general purpose bucket's policy.
func IsBucketPolicy(typeName string) bool { return typeName == "AWS::S3::BucketPolicy" }
