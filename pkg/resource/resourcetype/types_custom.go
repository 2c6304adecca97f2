package resourcetype

import (
	"fmt"
	"slices"
	"strings"
)

var customTypes = []Facts{
	{Type: "Custom::AWSCDK-EKS-Cluster", ManagesStore: true},
	{
		Type: "Custom::CDKBucketDeployment", EmptiesIf: [2]string{"RetainOnDelete", "false"}, ContentOnly: true, ConfiguresOnly: true,
		IdempotentHandler: true,
	},
	{Type: zoneDelegation, Slots: []Slot{{Kind: "delegation of a zone", On: "DelegatedZoneName ParentZoneId? ParentZoneName?", Global: true}}},
	{Type: "Custom::CrossRegionExportReader", ConfiguresOnly: true},
	{Type: "Custom::CrossRegionExportWriter", RecreatedOnExport: true, ConfiguresOnly: true, WritesParameters: true},
	{Type: "Custom::DeleteExistingRecordSet", FreesName: true},
	{Type: "Custom::DynamoDBReplica", ManagesStore: true},
	{Type: "Custom::ECRAutoDeleteImages", EmptiesIfTagged: "aws-cdk:auto-delete-images", ContentOnly: true},
	{
		Type:              "Custom::LogRetention",
		Sets:              Setter{"LogGroupName", []string{"RetentionInDays"}},
		Safeguards:        []Safeguard{retention("RetentionInDays", Unlimited)},
		EmptiesIf:         [2]string{"RemovalPolicy", "destroy"},
		IdempotentHandler: true,
		ConfiguresOnly:    true,
	},
	{Type: "Custom::S3AutoDeleteObjects", EmptiesIfTagged: "aws-cdk:auto-delete-objects", ContentOnly: true, RecreatedOnExport: true},
	{
		Type: bucketNotifications, Sets: Setter{"BucketName", []string{"NotificationConfiguration"}}, IdempotentHandler: true, RecreatedOnExport: true,
		ConfiguresOnly: true,
		Slots:          []Slot{{Kind: "notification configuration", On: "BucketName", Global: true, If: managesBucket}},
	},
	{Type: "Custom::VpcRestrictDefaultSG", RecreatedOnExport: true},
}

const (
	bucketNotifications = "Custom::S3BucketNotifications"
	zoneDelegation      = "Custom::CrossAccountZoneDelegation"
)

// IsBucketNotifications reports whether a type is the CDK's custom resource for the notifications of a bucket.
func IsBucketNotifications(typeName string) bool { return typeName == bucketNotifications }

// NotifyingBucket returns the bucket of the CDK's custom resource for notifications, and whether its handler writes the bucket's whole
// configuration. The bucket is "" for another type, or if it is not known.
func NotifyingBucket(typeName string, properties map[string]any) (bucket string, managed bool) {
	if typeName != bucketNotifications {
		return "", false
	}
	return plainName(properties["BucketName"]), managesBucket(properties)
}

// managesBucket reports whether the CDK's handler for notifications writes the bucket's whole configuration, and clears it on a Delete.
// For a bucket that the stack does not own, it adds its notifications to the existing ones.
func managesBucket(properties map[string]any) bool {
	managed, set := properties["Managed"]
	return !set || strings.EqualFold(fmt.Sprint(managed), "true")
}

// SecondCreateIsHarmless reports whether the handler of a custom resource is known to change nothing when it gets another Create request.
// The source is the code of the handlers in aws-cdk-lib 2.278.
func SecondCreateIsHarmless(typeName string, properties map[string]any) bool {
	if typeName == bucketNotifications && !managesBucket(properties) {
		return false // S3 rejects notifications that overlap.
	}
	return Of(typeName).RecreatedOnExport
}

// cdkCustomTypes has the names of the custom resources in aws-cdk-lib 2.278, apart from those that begin with AWSCDK.
var cdkCustomTypes = []string{
	"AWS", "CDKBucketDeployment", "CloudwatchLogResourcePolicy", "CrossAccountZoneDelegation", "CrossRegionStringParameterReader",
	"DeleteExistingRecordSet", "DescribeCognitoUserPoolClient", "DynamoDBReplica", "ECRAutoDeleteImages", "ElasticsearchAccessPolicy",
	"GluePartitionIndex", "LogRetention", "OpenSearchAccessPolicy", "S3AutoDeleteObjects", "S3BucketNotifications", "S3ObjectCopy",
	"SyntheticsAutoDeleteUnderlyingResources", "Trigger", "UserPoolCloudFrontDomainName", "VpcRestrictDefaultSG",
}

// HasCDKHandler reports whether a custom resource is one of the CDK's own. Each stack has a copy of its handler, and the copies are
// interchangeable. An AwsCustomResource may have any type, and always has the property InstallLatestAwsSdk.
func HasCDKHandler(typeName string, properties map[string]any) bool {
	name, named := strings.CutPrefix(typeName, customPrefix)
	return named && (slices.Contains(cdkCustomTypes, name) || strings.HasPrefix(name, "AWSCDK") || properties["InstallLatestAwsSdk"] != nil)
}
