package resourcetype

import (
	"fmt"
	"slices"
	"strings"
)

// DeleteOption is a write-only property that controls how its resource is deleted. CloudFormation passes the property to the delete
// handler, but Cloud Control passes only the identifier
// (https://github.com/aws-cloudformation/cloudformation-coverage-roadmap/issues/2046).
type DeleteOption struct {
	Property string
	// Default is the value that is equivalent to omitting the property, or "" if there is no such value.
	Default string
	// Without describes what happens if the delete request lacks this property, such as "no final snapshot is taken".
	Without string
	// LosesData is true if deleting the resource without this property destroys data that the property would have preserved.
	LosesData bool
	// Snapshot is true if the property requests a final snapshot, which the user may choose to skip.
	Snapshot bool
	// Backups is true if the property can make AWS keep the resource's automated backups after the resource is deleted.
	Backups bool

	// only, if set, is the one value of the property that this entry applies to, such as "FORCE_DELETE".
	only string
}

// DeleteOptions returns those of a resource's properties that affect how it is deleted. A delete request that has only the identifier, as
// Cloud Control sends it, would ignore them.
func DeleteOptions(typeName string, properties map[string]any) []DeleteOption {
	var set []DeleteOption
	for _, option := range deleteOptions[typeName] {
		value := properties[option.Property]
		text := fmt.Sprint(value)
		if value != nil && !strings.EqualFold(text, option.Default) && (option.only == "" || option.only == text) {
			set = append(set, option)
		}
	}
	return set
}

// IsDeleteOption reports whether a property controls how resources of a type are deleted.
func IsDeleteOption(typeName, property string) bool {
	return slices.ContainsFunc(deleteOptions[typeName], func(option DeleteOption) bool { return option.Property == property })
}

// BackupsOption returns the property that can keep a type's automated backups after a delete, or "" if the type has none.
func BackupsOption(typeName string) string {
	for _, option := range deleteOptions[typeName] {
		if option.Backups {
			return option.Property
		}
	}
	return ""
}

var (
	finalSnapshot    = DeleteOption{Property: "FinalSnapshotName", Without: "no final snapshot is taken", LosesData: true, Snapshot: true}
	automatedBackups = DeleteOption{Property: "DeleteAutomatedBackups", Default: "true", Without: "the automated backups are deleted", LosesData: true, Backups: true}
	pendingWindow    = DeleteOption{Property: "PendingWindowInDays", Default: "30", Without: "the key is deleted after 30 days"}
	// https://github.com/go-to-k/cdkd/tree/6b139625/tests/integration/appconfig-environment-delete-protection
	protectionCheck = DeleteOption{Property: "DeletionProtectionCheck", Default: "ACCOUNT_DEFAULT", Without: "the account's deletion protection applies"}
)

func deleteSwitch(property, without string) []DeleteOption {
	return []DeleteOption{{Property: property, Default: "false", Without: without}}
}

// deleteOptions lists, by type, the write-only properties in the registry schemas that affect how a resource is deleted.
var deleteOptions = map[string][]DeleteOption{
	"AWS::AppConfig::ConfigurationProfile":   {protectionCheck},
	"AWS::AppConfig::Environment":            {protectionCheck},
	"AWS::Athena::WorkGroup":                 deleteSwitch("RecursiveDeleteOption", "the delete fails if the workgroup has queries"),
	"AWS::Bedrock::Agent":                    deleteSwitch("SkipResourceInUseCheckOnDelete", "the delete fails if the agent is in use"),
	"AWS::Bedrock::AutomatedReasoningPolicy": deleteSwitch("ForceDelete", "the delete fails if the policy has versions or tests"),
	"AWS::CodeBuild::ReportGroup":            deleteSwitch("DeleteReports", "the delete fails if the group has reports"),
	"AWS::ECR::Repository":                   deleteSwitch("EmptyOnDelete", "the delete fails if the repository has images"),
	"AWS::EKS::Addon": {
		{Property: "PreserveOnDelete", Default: "false", Without: "the add-on's software is removed from the cluster", LosesData: true},
	},
	"AWS::ElastiCache::ServerlessCache": {finalSnapshot},
	"AWS::FMS::Policy":                  deleteSwitch("DeleteAllPolicyResources", "the resources that the policy has created remain"),
	"AWS::GameLift::GameServerGroup": {
		{Property: "DeleteOption", only: "FORCE_DELETE", Without: "the delete fails if a game server is in use"},
		{Property: "DeleteOption", only: "RETAIN", Without: "the Auto Scaling group is deleted too", LosesData: true},
	},
	"AWS::ImageBuilder::Image":             {{Property: "DeletionSettings", Without: "the image's AMIs, snapshots and container images remain"}},
	"AWS::KMS::Key":                        {pendingWindow},
	"AWS::KMS::ReplicaKey":                 {pendingWindow},
	"AWS::Location::APIKey":                deleteSwitch("ForceDelete", "the delete fails unless the key has expired"),
	"AWS::MemoryDB::Cluster":               {finalSnapshot},
	"AWS::ODB::OdbNetwork":                 deleteSwitch("DeleteAssociatedResources", "the associated OCI resources remain"),
	"AWS::RDS::DBCluster":                  {automatedBackups},
	"AWS::RDS::DBInstance":                 {automatedBackups},
	"AWS::Redshift::EndpointAuthorization": deleteSwitch("Force", "the delete fails if endpoints use the authorization"),
	"AWS::RedshiftServerless::Namespace":   {finalSnapshot},
	"AWS::Synthetics::Canary":              deleteSwitch("DeleteLambdaResourcesOnCanaryDeletion", "the canary's function and layers may remain"),
}
