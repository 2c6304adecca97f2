package resourcetype

import (
	"slices"
	"strconv"
	"strings"
)

// This file says what the delete of a resource may cost although its type is not stateful.

// harmlessDeletes has the CDK's custom resources whose Delete removes no data, according to the handlers of aws-cdk-lib 2.278. Those that
// can empty a store are here too, because EmptiesIf and EmptiesIfTagged say when they do. Kubernetes manifests and Helm charts are missing
// on purpose: they may have volumes.
var harmlessDeletes = strings.Fields(`AWSCDK-EKS-FargateProfile AWSCDK-EKS-KubernetesObjectValue AWSCDK-EKS-KubernetesPatch AWSCDKCfnJson
	AWSCDKCfnJsonStringify AWSCDKOpenIdConnectProvider CDKBucketDeployment CloudwatchLogResourcePolicy
	CrossRegionExportReader CrossRegionExportWriter CrossRegionStringParameterReader DeleteExistingRecordSet DescribeCognitoUserPoolClient
	ECRAutoDeleteImages ElasticsearchAccessPolicy GluePartitionIndex LogRetention OpenSearchAccessPolicy S3AutoDeleteObjects
	S3BucketNotifications S3ObjectCopy SyntheticsAutoDeleteUnderlyingResources Trigger UserPoolCloudFrontDomainName VpcRestrictDefaultSG`)

// assertionPrefix begins the types of the assertions in the CDK's integration tests. Their handler ignores a Delete.
const assertionPrefix = "DeployAssert@"

// DeleteRisk says what the delete of a resource may cost although its type is not stateful, such as "its name servers are lost". It returns
// "" if the delete is known to be harmless. properties are those of the deployed resource. Without them, the result is the worse case.
func DeleteRisk(typeName string, properties map[string]any) string {
	if typeName == hostedZone {
		if vpcs, _ := properties["VPCs"].([]any); len(vpcs) > 0 {
			return "" // Nothing delegates to a private zone.
		}
		return "its name servers are lost"
	}
	if typeName == zoneDelegation {
		return "the subdomain is no longer delegated"
	}
	if IsInstance(typeName) {
		return "the data on its volumes is lost"
	}
	name, _ := strings.CutPrefix(typeName, customPrefix)
	if !IsCustom(typeName) || slices.Contains(harmlessDeletes, name) || strings.HasPrefix(name, assertionPrefix) {
		return ""
	}
	if callsSDK(typeName, properties) && properties["Delete"] == nil {
		return ""
	}
	return "its handler may delete data"
}

// successorRisks has the types that an app may drop without a loss, but whose successor lacks something that people or other systems rely on.
var successorRisks = map[string]string{
	"AWS::ApiGateway::ApiKey":     "its successor has another value",
	"AWS::Cognito::UserPoolGroup": "its successor has no members",
	"AWS::EC2::EIP":               "its successor has another IP address",
}

// SuccessorRisk says what it costs that a new resource takes the place of one of a type that is not stateful, or returns "".
func SuccessorRisk(typeName string) string { return successorRisks[typeName] }

// defaultLogRetention is the retention in days that the CDK gives a log group.
const defaultLogRetention = 731

// KeepsLogsLong reports whether a deployed resource is a log group that keeps its events for longer than the CDK's default, or may do so.
func KeepsLogsLong(typeName string, properties map[string]any) bool {
	days, err := strconv.ParseFloat(scalarAt(properties, "RetentionInDays"), 64)
	return IsLogGroup(typeName) && (err != nil || days > defaultLogRetention)
}

// IsInstance reports whether a type is that of EC2 instances. EC2 deletes the root volume with an instance, and a replacement gets none of
// its other volumes. The type is not stateful, because an app may ask for a new instance with each change of its user data.
func IsInstance(typeName string) bool { return typeName == "AWS::EC2::Instance" }

// InstanceImage is the property that has the machine image of an instance.
const InstanceImage = "ImageId"

// KeepsInstance reports whether an instance survives the change of a property that its schema calls conditionally create-only. These
// replace only an instance outside a VPC, or one whose root is an instance store.
func KeepsInstance(property string) bool {
	return slices.Contains([]string{"AdditionalInfo", "EbsOptimized", "InstanceType", "KernelId", "RamdiskId", "SecurityGroupIds", "UserData"}, property)
}
