package state

import (
	"maps"
	"slices"
)

// masked is the placeholder that the state stores instead of a secret value.
const masked = "***"

// MarkNoEcho records which of the resource's values are secrets that the state hides as "***". If properties is true, it records the
// position of each "***" in Properties. If attributes is true, it records every attribute as secret. Pass true for that if the code that
// manages the resource has declared its attributes secret.
func (r *Resource) MarkNoEcho(properties, attributes bool) {
	r.NoEchoLeaves = nil
	r.NoEchoAttributeNames = nil
	if properties {
		r.NoEchoLeaves = maskedLeaves(nil, nil, r.Properties)
	}
	if attributes {
		r.NoEchoAttributeNames = slices.Sorted(maps.Keys(r.Attributes))
	}
}

func maskedLeaves(found [][]any, at []any, v any) [][]any {
	switch v := v.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			found = maskedLeaves(found, append(slices.Clip(at), key), v[key])
		}
	case []any:
		for i, item := range v {
			found = maskedLeaves(found, append(slices.Clip(at), i), item)
		}
	case string:
		if v == masked {
			found = append(found, at)
		}
	}
	return found
}
