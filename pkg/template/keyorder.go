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

// orderKey is the map key of the keyOrder entry. decode rejects a template that uses this key.
const orderKey = "\x00order"

// Keys lists the keys of an object of a template: in the template's order inside of Fn::ToJsonString, sorted elsewhere.
func Keys(m map[string]any) []string {
	if order, ordered := m[orderKey].(keyOrder); ordered {
		return order
	}
	return slices.Sorted(maps.Keys(m))
}

// KeepOrder preserves the key order of an object inside Fn::ToJsonString. made is a new object that was derived from the object from, and
// keys lists its keys in order. KeepOrder does nothing unless from has a recorded key order. The caller must not modify keys afterwards.
func KeepOrder(made, from map[string]any, keys []string) {
	if _, ordered := from[orderKey]; ordered && !isFunction(keys) {
		made[orderKey] = keyOrder(keys)
	}
}

// isFunction reports whether an object with these keys is an intrinsic function. Such an object must have exactly one key, so the extra
// entry that records key order must not be added to it. Fn::ForEach does not count as a function, because it expands to any number of keys.
func isFunction(keys []string) bool {
	return len(keys) == 1 && (keys[0] == "Ref" || strings.HasPrefix(keys[0], "Fn::") && !strings.HasPrefix(keys[0], LoopPrefix))
}
