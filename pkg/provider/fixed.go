package provider

import (
	"slices"
	"strings"
)

// fixed lists the properties that nothing can update although the schema does not replace the resource for them: the SDK provider can't,
// and Cloud Control lacks the type. A test in package services compares the list with the providers.
var fixed = map[string]string{
	"AWS::CloudFormation::WaitCondition": "Count Handle Timeout",
	"AWS::DMS::ReplicationInstance":      "AvailabilityZone",
	"AWS::DocDB::DBCluster":              "GlobalClusterIdentifier RestoreToTime RestoreType UseLatestRestorableTime",
	"AWS::Elasticsearch::Domain":         "ElasticsearchVersion",
	"AWS::LakeFormation::Resource":       "UseServiceLinkedRole",
}

// Fixed reports whether a change of a property can't be made at all, so that the plan has to refuse it.
func Fixed(typeName, property string) bool {
	return slices.Contains(strings.Fields(fixed[typeName]), property)
}
