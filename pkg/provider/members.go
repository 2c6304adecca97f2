package provider

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
)

// Given returns the properties argument of Registry.For for a create or update. It lists the sorted property names, followed by the paths of
// nested fields that the type's SDK provider can't send.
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
