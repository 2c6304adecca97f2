package input

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/tailscale/hujson"
)

// UnknownField returns an *Error for the first key of a JSON file that the type T has no field for, or nil. It adds the position,
// which encoding/json does not report. T consists of structs with JSON tags, pointers and slices. suggest returns the known key that was
// probably meant, or "".
func UnknownField[T any](body []byte, suggest func(key string, known []string) string) error {
	root, err := Parse(body)
	if err != nil {
		return nil //nolint:nilerr // The syntax error is reported when the file is decoded.
	}

	name, known := firstUnknown(root, reflect.TypeFor[T]())
	if name == nil {
		return nil
	}

	key := keyOf(*name)
	if meant := suggest(key, known); meant != "" {
		return errorAt(root, *name, fmt.Sprintf("unknown field %q: did you mean %q?", key, meant))
	}
	return errorAt(root, *name, fmt.Sprintf("unknown field %q: the fields of this object are %s", key, strings.Join(known, ", ")))
}

// firstUnknown returns the first key in v that t has no field for, and the keys that are known in its place.
func firstUnknown(v hujson.Value, t reflect.Type) (name *hujson.Value, known []string) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}

	if array, ok := v.Value.(*hujson.Array); ok && t.Kind() == reflect.Slice {
		for _, element := range array.Elements {
			if name, known := firstUnknown(element, t.Elem()); name != nil {
				return name, known
			}
		}
	}

	if object, ok := v.Value.(*hujson.Object); ok && t.Kind() == reflect.Struct {
		keys, types := jsonFields(t)
		for _, member := range object.Members {
			// encoding/json ignores the case of keys.
			i := slices.IndexFunc(keys, func(key string) bool { return strings.EqualFold(key, keyOf(member.Name)) })
			if i < 0 {
				return &member.Name, keys
			}
			if name, known := firstUnknown(member.Value, types[i]); name != nil {
				return name, known
			}
		}
	}
	return nil, nil
}

// jsonFields returns the keys and the types of a struct's tagged fields.
func jsonFields(t reflect.Type) (keys []string, types []reflect.Type) {
	for _, field := range reflect.VisibleFields(t) {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key != "" && key != "-" {
			keys = append(keys, key)
			types = append(types, field.Type)
		}
	}
	return keys, types
}
