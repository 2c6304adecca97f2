package provider

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
)

// Given lists what a template sets on a resource, so that Registry.For can choose a provider that supports all of it. The list starts with
// the sorted property names. Dotted paths follow, one for each nested field that is set but that the type's SDK provider can't send. Pass
// the list as the `properties` argument of Registry.For in a create or update.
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
