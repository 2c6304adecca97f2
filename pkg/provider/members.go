package provider

import (
	"maps"
	"slices"
	"strings"
)

// unsent are the members inside properties that direct providers can't send, by type. Paths have no step for a list. The conformance suite
// tries every member of the schemas, and names those that are missing here.
var unsent = map[string][]string{
	// The model of the API does not have them.
	"AWS::ECS::Service":        {"ServiceConnectConfiguration.ContainerConfigurations"},
	"AWS::ECS::TaskDefinition": {"ContainerDefinitions.ResourceRequirements.SharingStrategy"},
	// Provisioned capacity, which another service scales, and replicas in other accounts.
	"AWS::DynamoDB::GlobalTable": {
		"GlobalSecondaryIndexes.ReadProvisionedThroughputSettings", "GlobalSecondaryIndexes.WriteProvisionedThroughputSettings",
		"Replicas.DisassociationProtectionEnabled", "Replicas.GlobalSecondaryIndexes.ReadProvisionedThroughputSettings",
		"Replicas.GlobalTableSettingsReplicationMode", "Replicas.ReadProvisionedThroughputSettings",
	},
}

// Given is what Registry.For is told of a resource that is to be written: the names of its properties, sorted, and then the paths of the
// members in them that the type's direct provider can't send.
func Given(typeName string, properties map[string]any) []string {
	given := slices.Sorted(maps.Keys(properties))
	for _, path := range unsent[typeName] {
		if has(properties, strings.Split(path, ".")) {
			given = append(given, path)
		}
	}
	return given
}

func has(v any, path []string) bool {
	if len(path) == 0 {
		return v != nil
	}
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, func(item any) bool { return has(item, path) })
	case map[string]any:
		return has(v[path[0]], path[1:])
	}
	return false
}
