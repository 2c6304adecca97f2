package template

import (
	"maps"
	"slices"
	"strings"
)

// keyOrder lists the keys of an object inside Fn::ToJsonString in template order, which affects the resulting string. It is stored as
// an extra entry of the map, so copies keep it. It is not a JSON type, so code that walks a value ignores it.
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

// KeepOrder sets the key order of made, an object derived from the object from, if from has a key order. It takes ownership of keys.
func KeepOrder(made, from map[string]any, keys []string) {
	if _, ordered := from[orderKey]; ordered && !isFunction(keys) {
		made[orderKey] = keyOrder(keys)
	}
}

// isFunction reports whether an object with these keys is an intrinsic function, which must keep exactly one key. A loop is not a
// function, because it expands to any number of keys.
func isFunction(keys []string) bool {
	return len(keys) == 1 && (keys[0] == "Ref" || strings.HasPrefix(keys[0], "Fn::") && !strings.HasPrefix(keys[0], LoopPrefix))
}
