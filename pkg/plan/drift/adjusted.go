package drift

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// A template can ask AWS to adjust some values automatically, for example through auto scaling. Such an adjustment is not drift, and a
// revert leaves those values alone.

func (s Subject) isTable() bool {
	return resourcetype.Of(s.ResourceType).HasIndexesAndTTL
}

// withAdjustedIndexes copies the settings that AWS adjusts automatically from the live GlobalSecondaryIndexes of a DynamoDB table into a
// copy of value. Those are each index's WarmThroughput and, if the table is auto scaled, its ProvisionedThroughput. If name is any other
// property, value is returned unchanged.
func (s Subject) withAdjustedIndexes(name string, value, live any) any {
	indexes, isList := value.([]any)
	if !s.isTable() || name != "GlobalSecondaryIndexes" || !isList {
		return value
	}
	fields := []string{"WarmThroughput"}
	if s.hasAutoScaling() {
		fields = append(fields, "ProvisionedThroughput")
	}
	liveIndexes, _ := live.([]any)
	indexes = slices.Clone(indexes)
	for i, item := range indexes {
		for _, liveItem := range liveIndexes {
			index, _ := item.(map[string]any)
			current, _ := liveItem.(map[string]any)
			if index == nil || text(index["IndexName"]) != text(current["IndexName"]) {
				continue
			}
			index = maps.Clone(index)
			for _, field := range fields {
				put(index, field, current[field])
			}
			indexes[i] = index
		}
	}
	return indexes
}

// minorUpgrade reports whether the change to a property can be explained by an automatic minor version upgrade in RDS. That requires
// automatic upgrades to be enabled, and the engine's major version to match the baseline. RDS can't go back to an earlier version.
func (s Subject) minorUpgrade(name string, live map[string]any) bool {
	if name != "EngineVersion" || !resourcetype.UpgradesMinorVersions(s.ResourceType) || text(live["AutoMinorVersionUpgrade"]) != text(true) {
		return false
	}
	was, _ := s.ObservedProperties[name].(string)
	now, _ := live[name].(string)
	engine, _ := live["Engine"].(string)
	return was != "" && was != now && resourcetype.MajorEngineVersion(engine, was) == resourcetype.MajorEngineVersion(engine, now)
}
