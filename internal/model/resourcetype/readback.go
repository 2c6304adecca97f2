package resourcetype

import (
	"slices"
	"strings"
)

// Unverified names settings that a correct update may leave at their previous value, so that reading them back proves nothing.
type Unverified struct {
	// Names are properties or nested fields, with spaces between them. Whole stands for all of the type.
	Names  string
	Reason string
}

// Whole is the Names of a type of which nothing is read back.
const Whole = "*"

// ReadsBack reports whether an update can verify a property, or a nested field, by reading it.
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

// NeverReturned reports whether the SDK provider's read lacks a property even if it is set. The schema may not call it write-only. The
// source is "unread" in the conformance cases.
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
