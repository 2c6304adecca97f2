package jsonvalue

import (
	"strconv"
	"strings"
)

// At returns the value at a path of object keys and list indexes, and whether it exists.
func At(v any, path []string) (any, bool) {
	for _, segment := range path {
		var ok bool
		if list, isList := v.([]any); isList {
			i, err := strconv.Atoi(segment)
			if err != nil || i < 0 || i >= len(list) {
				return nil, false
			}
			v = list[i]
		} else if v, ok = Field(v, segment); !ok {
			return nil, false
		}
	}
	return v, true
}

// Field returns the value at a path of object keys, and whether it exists. Unlike At, it does not look into lists.
func Field(v any, path ...string) (any, bool) {
	for _, key := range path {
		object, _ := v.(map[string]any)
		var ok bool
		if v, ok = object[key]; !ok {
			return nil, false
		}
	}
	return v, true
}

// Attribute returns the value for a dotted name such as "Endpoint.Address", or nil. The name may be one key or a path of keys.
func Attribute(object map[string]any, name string) any {
	if v, ok := object[name]; ok {
		return v
	}
	head, rest, nested := strings.Cut(name, ".")
	inner, ok := object[head].(map[string]any)
	if !nested || !ok {
		return nil
	}
	return Attribute(inner, rest)
}
