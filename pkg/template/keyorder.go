package template

import (
	"maps"
	"slices"
	"strings"
)

// keyOrder lists the keys of an object inside Fn::ToJsonString, in template order. Go's maps lose that order, but it affects the resulting
// string. The list is stored as an extra entry in the object's own map, so it survives when the map is copied. Code that walks JSON values
// ignores the entry, because its Go type is not one that JSON decodes to.
type keyOrder []string

// orderKey is the key of a hidden entry in a JSON object inside Fn::ToJsonString. That entry remembers the order of the object's real keys.
// A template that uses this key itself is rejected.
const orderKey = "\x00order"

// Keys lists the keys of an object of a template: in the template's order inside of Fn::ToJsonString, sorted elsewhere.
func Keys(m map[string]any) []string {
	if order, ordered := m[orderKey].(keyOrder); ordered {
		return order
	}
	return slices.Sorted(maps.Keys(m))
}

// KeepOrder records the key order of a new JSON object that the caller has built from another one inside Fn::ToJsonString. The parameter
// "made" is the new object, keys lists its keys in order, and "from" is the original. KeepOrder does nothing unless the original has a
// recorded key order. The caller must not modify keys afterwards.
func KeepOrder(made, from map[string]any, keys []string) {
	if _, ordered := from[orderKey]; ordered && !isFunction(keys) {
		made[orderKey] = keyOrder(keys)
	}
}

// isFunction reports whether a JSON object with these keys is an intrinsic function, such as {"Ref": …}. Slipway adds a hidden entry to
// some objects to remember their key order. It must not add one to an intrinsic function, which needs to have exactly one key. Fn::ForEach
// does not count here, because it expands to any number of keys.
func isFunction(keys []string) bool {
	return len(keys) == 1 && (keys[0] == "Ref" || strings.HasPrefix(keys[0], "Fn::") && !strings.HasPrefix(keys[0], LoopPrefix))
}
