package provider

import (
	"iter"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// KeptWhenRemoved reports whether a property keeps its value in AWS when it is removed from the template. The `value` argument is the
// property's value before the removal. conformance/testdata/evidence.md lists these properties with their sources.
func KeptWhenRemoved(typeName, property string, value any) bool {
	if typeName == "AWS::EFS::FileSystem" && value == "provisioned" {
		return false // This value is not kept: CloudFormation switches the file system's throughput mode from provisioned to bursting.
	}
	return resourcetype.Of(typeName).Kept(property)
}

// RemovedSetting is a setting that an update removes from the template, but that still has a value in AWS.
type RemovedSetting struct {
	// Path is the property, or a dotted path into it.
	Path string
	// Old is the value that the template had.
	Old any
	// Value is the value that the setting is reset to, or nil if the setting keeps its old value. If the reset value depends on the resource,
	// Value describes it in words.
	Value any
	// Forced is the rule for a reset that AWS would not make by itself, and nil for any other setting.
	Forced *resourcetype.ForcedReset
}

// RemovedSettings lists the settings that an update removes from the template, sorted by path. Each entry says whether the setting keeps
// its value or is reset. If Cloud Control manages the resource, the list has only the settings for which CloudFormation's behavior is
// known, and the forced resets.
func RemovedSettings(typeName string, route Route, old, desired map[string]any) []RemovedSetting {
	found := map[string]RemovedSetting{}
	for _, rule := range resourcetype.Of(typeName).Removals {
		if route == RouteCloudControl && !rule.Source.OfCloudFormation {
			continue
		}
		for _, path := range slices.AppendSeq(strings.Fields(rule.Kept), maps.Keys(rule.Resets)) {
			if resourcetype.IsAttributeList(typeName, path) {
				maps.Insert(found, removedAttributes(path, old, desired))
				continue
			}
			if route == RouteCloudControl && (Request{Type: typeName}).Schema().IsWriteOnly(strings.Split(path, ".")) {
				// Cloud Control's handler can't tell that a write-only property was removed. The planner reports this case separately.
				continue
			}
			for at, was := range removedAt(old, desired, path) {
				setting := RemovedSetting{Path: at, Old: was}
				if !KeptWhenRemoved(typeName, path, was) {
					setting.Value = rule.Resets[path]
				}
				found[at] = setting
			}
		}
	}

	addKeptTogether(found, typeName, old, desired)
	addForcedResets(found, typeName, old, desired)
	return slices.SortedFunc(maps.Values(found), byPath)
}

func byPath(a, b RemovedSetting) int { return strings.Compare(a.Path, b.Path) }

// addKeptTogether adds the properties that stay with a kept one, as the authorizer of a route does with its type.
func addKeptTogether(found map[string]RemovedSetting, typeName string, old, desired map[string]any) {
	replacing, _ := resourcetype.ReplacingOf(typeName)
	group := strings.Fields(replacing.KeptTogether)
	if slices.ContainsFunc(group, func(name string) bool { return desired[name] != nil }) {
		return
	}

	for _, name := range group {
		if old[name] != nil {
			found[name] = RemovedSetting{Path: name, Old: old[name]}
		}
	}
}

// addForcedResets overrules the kept settings. If one field of a kept object is reset, its other fields are listed in its place.
func addForcedResets(found map[string]RemovedSetting, typeName string, old, desired map[string]any) {
	for _, reset := range ForcedResets(typeName, old, desired) {
		property, _, nested := strings.Cut(reset.Path, ".")
		if fields, isObject := found[property].Old.(map[string]any); nested && isObject {
			delete(found, property)
			for name, was := range fields {
				found[property+"."+name] = RemovedSetting{Path: property + "." + name, Old: was}
			}
		}
		found[reset.Path] = reset
	}
}

// ForcedResets lists the removed settings that an update resets although AWS would keep them, sorted by path.
func ForcedResets(typeName string, old, desired map[string]any) (found []RemovedSetting) {
	for _, rule := range resourcetype.ForcedResetsOf(typeName) {
		remaining := desired
		if property, _, nested := strings.Cut(rule.Path, "."); nested && desired[property] == nil {
			// The fields of a removed object are removed too. The items of a removed list are deleted, and need no reset.
			if _, isObject := old[property].(map[string]any); isObject {
				remaining = map[string]any{property: map[string]any{}}
			}
		}

		for at, was := range removedAt(old, remaining, rule.Path) {
			if rule.AppliesTo(was, desired) {
				found = append(found, RemovedSetting{Path: at, Old: was, Value: rule.Value, Forced: &rule})
			}
		}
	}

	slices.SortFunc(found, byPath)
	return found
}

// removedAttributes yields the entries that an update removes from a list of load balancing attributes. Removed attributes keep their
// values in AWS.
func removedAttributes(property string, old, desired map[string]any) iter.Seq2[string, RemovedSetting] {
	return func(yield func(string, RemovedSetting) bool) {
		remaining, known := desired[property].([]any)
		if !known && desired[property] != nil {
			return
		}
		had, _ := old[property].([]any)
		for _, entry := range had {
			attribute, _ := entry.(map[string]any)
			key, _ := attribute["Key"].(string)
			if key == "" || sameEntry(remaining, attribute) != nil {
				continue
			}
			setting := RemovedSetting{Path: property + "." + key, Old: attribute["Value"]}
			if !yield(setting.Path, setting) {
				return
			}
		}
	}
}

// removedAt returns the values at a dotted path that are in old but not in desired. It ignores a value whose parent object was removed too.
// A * in the path matches every item of a list or map. The result is keyed by each value's actual path. For example, "A.*.B" may yield the
// key "A.0.B".
func removedAt(old, desired any, path string) map[string]any {
	name, rest, nested := strings.Cut(path, ".")
	found := map[string]any{}
	descend := func(step string, was, is any) {
		for at, value := range removedAt(was, is, rest) {
			found[step+"."+at] = value
		}
	}
	if list, ok := old.([]any); ok && name == "*" {
		remaining, _ := desired.([]any)
		for i, entry := range list {
			was, _ := entry.(map[string]any)
			descend(strconv.Itoa(i), was, sameEntry(remaining, was))
		}
		return found
	}
	was, _ := old.(map[string]any)
	is, ok := desired.(map[string]any)
	switch {
	case !ok:
	case name == "*":
		for key := range was {
			descend(key, was[key], is[key])
		}
	case nested:
		descend(name, was[name], is[name])
	case was[name] != nil && is[name] == nil:
		found[name] = was[name]
	}
	return found
}

// entryKeys are the fields that identify an item of a list property, so that the same item can be found in the old and the new template.
// They cover every list for which package resourcetype says what happens to removed settings (resourcetype.Removal).
var entryKeys = []string{"ApiId", "HttpMethod", "Key", "ResourcePath", "Stage"}

// sameEntry returns the entry of list whose entryKeys match those of entry, or nil.
func sameEntry(list []any, entry map[string]any) any {
	for _, candidate := range list {
		other, ok := candidate.(map[string]any)
		if ok && !slices.ContainsFunc(entryKeys, func(key string) bool { return !reflect.DeepEqual(other[key], entry[key]) }) {
			return other
		}
	}
	return nil
}

// RestoredAttribute returns the name of the Fn::GetAtt attribute that must get its old value back when an update is rolled back, or "". An
// example is the LatestVersionNumber of a launch template. The rollback passes the old value to the resources that refer to the attribute.
// If the attribute itself kept its new value, the next deploy would update those resources again.
func RestoredAttribute(typeName string) string {
	return resourcetype.Of(typeName).RestoredAttribute
}
