package provider

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Given lists the properties that a template sets on a resource. Pass the list to Registry.For in a create or update, so that it can choose
// a provider that supports them all. The list starts with the sorted top-level property names. It then has a dotted path, such as "A.B",
// for each nested field that is set and that Slipway's own code for the resource type can't send.
func Given(typeName string, properties map[string]any) []string {
	given := slices.Sorted(maps.Keys(properties))
	for _, path := range resourcetype.Of(typeName).Unsent {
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
