package jsonvalue

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Path is a position in a JSON value. Its segments are object keys, and list indexes in decimal.
type Path []string

// Key returns the path as one string, for use in maps. It joins the segments with dots, and escapes "~" as "~0" and "." as "~1".
func (p Path) Key() string {
	escape := strings.NewReplacer("~", "~0", ".", "~1")
	segments := make([]string, len(p))
	for i, segment := range p {
		segments[i] = escape.Replace(segment)
	}
	return strings.Join(segments, ".")
}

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

// Attribute returns the value for a dotted name, or nil. For "Endpoint.Address", it first tries that exact key, and then the key "Address"
// inside the object "Endpoint".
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

// Replace returns a copy of v in which the value at a path is replaced. If the path does not exist, it returns v itself. It copies the
// objects and lists along the path, and shares everything else with v.
func Replace(v any, path []string, with any) any {
	if len(path) == 0 {
		return with
	}
	if _, ok := At(v, path); !ok {
		return v
	}
	switch in := v.(type) {
	case map[string]any:
		out := maps.Clone(in)
		out[path[0]] = Replace(in[path[0]], path[1:], with)
		return out
	case []any:
		out := slices.Clone(in)
		i, _ := strconv.Atoi(path[0]) // The call to At has already validated the index.
		out[i] = Replace(in[i], path[1:], with)
		return out
	}
	return v
}

// ReplaceIn is like [Replace], but takes and returns an object. If the result would not be an object, it returns its argument unchanged.
func ReplaceIn(object map[string]any, path []string, with any) map[string]any {
	if out, ok := Replace(object, path, with).(map[string]any); ok {
		return out
	}
	return object
}
