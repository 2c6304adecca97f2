package provider

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/provider/internal/evidence"
)

// KeptWhenRemoved reports whether a property keeps its value in AWS when it is removed from the template. value is what the template had.
// docs/resource-types.md lists these properties with their sources.
func KeptWhenRemoved(typeName, property string, value any) bool {
	if typeName == "AWS::EFS::FileSystem" && value == "provisioned" {
		return false // CloudFormation switches a file system with provisioned throughput to bursting.
	}
	return evidence.Kept(typeName, property)
}

// RemovedSetting is a setting that an update removes from the template, and that the resource goes on having.
type RemovedSetting struct {
	// Path is the property, or a dotted path into it.
	Path string
	// Old is the value that the template had.
	Old any
	// Value is what the setting is reset to, or nil if it keeps its value. It is a description where it depends on the resource.
	Value any
}

// RemovedSettings lists the settings that an update keeps or resets, sorted by path. For a resource that Cloud Control manages it lists
// only those for which CloudFormation's behavior is known.
func RemovedSettings(typeName string, route Route, old, desired map[string]any) []RemovedSetting {
	found := map[string]RemovedSetting{}
	for _, rule := range evidence.Removals(typeName) {
		if route == RouteCloudControl && !rule.Source.OfCloudFormation {
			continue
		}
		for _, path := range slices.AppendSeq(strings.Fields(rule.Kept), maps.Keys(rule.Resets)) {
			was := removedAt(old, desired, path)
			if was == nil {
				continue
			}
			setting := RemovedSetting{Path: path, Old: was}
			if !KeptWhenRemoved(typeName, path, was) {
				setting.Value = rule.Resets[path]
			}
			found[path] = setting
		}
	}
	return slices.SortedFunc(maps.Values(found), func(a, b RemovedSetting) int { return strings.Compare(a.Path, b.Path) })
}

// removedAt returns the old value at a dotted path if the object around it is still there and no longer has it.
func removedAt(old, desired map[string]any, path string) any {
	name, rest, nested := strings.Cut(path, ".")
	if !nested {
		if desired[name] != nil {
			return nil
		}
		return old[name]
	}
	was, _ := old[name].(map[string]any)
	if is, ok := desired[name].(map[string]any); ok {
		return removedAt(was, is, rest)
	}
	return nil
}
