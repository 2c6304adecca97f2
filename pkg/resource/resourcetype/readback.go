package resourcetype

import (
	"slices"
	"strings"
)

// Unverified lists settings that are not read back after an update. They may still show their previous value after a correct update, so
// reading them would prove nothing.
type Unverified struct {
	// Names is a space-separated list of properties or nested fields. The constant Whole stands for all properties of the type.
	Names  string
	Reason string
}

// Whole is the value of Unverified.Names which means that none of a type's properties is read back.
const Whole = "*"

// ReadsBack reports whether Slipway can check an update of a property, or of a nested field, by reading the value back from AWS.
func (f *Facts) ReadsBack(name string) bool {
	return !slices.ContainsFunc(f.NotReadBack, func(u Unverified) bool {
		return u.Names == Whole || slices.Contains(strings.Fields(u.Names), name)
	})
}

const (
	scaled     = "auto scaling may change it at any time"
	background = "AWS applies it in the background, which can take hours"
	ignored    = "AWS may ignore it, depending on other settings"
)

// NeverReturned reports whether a property is missing when the SDK provider (Slipway's own code for the type) reads a resource, even if the
// property is set. The schema does not necessarily mark such a property as write-only. The data comes from the "unread" lists in the test
// cases of the providers' conformance tests.
func NeverReturned(typeName, property string) bool {
	const templates = "CodeS3Location RequestMappingTemplateS3Location ResponseMappingTemplateS3Location"
	names := map[string]string{
		"AWS::AppSync::FunctionConfiguration": templates,
		"AWS::AppSync::GraphQLSchema":         "Definition DefinitionS3Location",
		"AWS::AppSync::Resolver":              templates,
		"AWS::CloudFormation::WaitCondition":  "Count Handle Timeout",
		"AWS::DAX::Cluster":                   "AvailabilityZones",
		"AWS::DMS::ReplicationInstance":       "AllowMajorVersionUpgrade",
		"AWS::DocDB::DBCluster":               "MasterUserPassword RotateMasterUserPassword",
		"AWS::DocDB::DBInstance":              "CertificateRotationRestart",
		"AWS::EC2::FlowLog":                   "ResourceType",
		"AWS::ElastiCache::ReplicationGroup":  "CacheParameterGroupName EngineVersion NotificationTopicArn PreferredMaintenanceWindow SecurityGroupIds",
		"AWS::IAM::AccessKey":                 "Serial",
		"AWS::Route53::RecordSet":             "Comment",
		"AWS::Route53::RecordSetGroup":        "Comment",
	}
	return slices.Contains(strings.Fields(names[typeName]), property)
}

// ComesAndGoes reports whether AWS returns an item of a list property in some reads and not in others, although nothing has changed
// (https://github.com/go-to-k/cdkd/blob/11e38d61/docs/design/6854-b-db-compute-normalization-rules.md).
func ComesAndGoes(typeName, property string, item any) bool {
	attribute, _ := item.(map[string]any)
	return attribute["Key"] == "ddos_protection.syn_cookie.mode" && attribute["Value"] == "reactive" && IsAttributeList(typeName, property)
}
