package sandbox

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// decodeObject decodes a JSON object. Numbers become json.Number.
func decodeObject(text string) (map[string]any, error) {
	var v any
	if err := format.Unmarshal([]byte(text), &v); err != nil {
		return nil, err
	}
	m, ok := v.(map[string]any)
	if !ok {
		return nil, fmt.Errorf("not a JSON object")
	}
	return m, nil
}

// encode returns JSON with sorted keys and without HTML escaping, so that equal values have the same encoding.
func encode(v any) string {
	text, err := format.Marshal(v)
	if err != nil {
		// Only JSON values are passed in, so an error is a bug in this package.
		panic(fmt.Sprintf("encoding a JSON value: %v", err))
	}
	return string(text)
}

// get returns the value at a path. The path must not contain "*".
func get(model map[string]any, path string) (any, bool) {
	return jsonvalue.Field(model, strings.Split(path, "/")...)
}

// getString returns the scalar at a path as a string, or "" if there is none.
func getString(model map[string]any, path string) string {
	v, _ := get(model, path)
	switch v := v.(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	case bool:
		return fmt.Sprint(v)
	}
	return ""
}

// set writes the value at a path, and creates missing parent objects. The path must not contain "*". If a parent is not an object, set
// writes nothing and returns false.
func set(model map[string]any, path string, value any) bool {
	keys := strings.Split(path, "/")
	for _, key := range keys[:len(keys)-1] {
		next, ok := model[key]
		if !ok {
			next = map[string]any{}
			model[key] = next
		}
		m, ok := next.(map[string]any)
		if !ok {
			return false
		}
		model = m
	}
	model[keys[len(keys)-1]] = value
	return true
}

// visit calls f for every value at a path that may contain "*" (list items, map values).
func visit(v any, path []string, f func(value any)) {
	if len(path) == 0 {
		f(v)
		return
	}
	switch v := v.(type) {
	case map[string]any:
		if path[0] == "*" {
			for _, k := range slices.Sorted(maps.Keys(v)) {
				visit(v[k], path[1:], f)
			}
			return
		}
		if e, ok := v[path[0]]; ok {
			visit(e, path[1:], f)
		}
	case []any:
		// Visit every item of the list, even if the path has no "*" here. Some paths in the CloudFormation registry's schemas omit it.
		rest := path
		if path[0] == "*" {
			rest = path[1:]
		}
		for _, e := range v {
			visit(e, rest, f)
		}
	}
}

// remove deletes every value at a path that may contain "*". It also deletes parent objects that become empty, as Cloud Control's
// handlers do.
func remove(v any, path []string) {
	switch v := v.(type) {
	case map[string]any:
		if path[0] == "*" {
			for _, e := range v {
				if len(path) > 1 {
					remove(e, path[1:])
				}
			}
			return
		}
		e, ok := v[path[0]]
		if !ok {
			return
		}
		if len(path) == 1 {
			delete(v, path[0])
			return
		}
		remove(e, path[1:])
		if m, ok := e.(map[string]any); ok && len(m) == 0 {
			delete(v, path[0])
		}
	case []any:
		rest := path
		if path[0] == "*" {
			rest = path[1:]
		}
		if len(rest) == 0 {
			return
		}
		for _, e := range v {
			remove(e, rest)
		}
	}
}

// present reports whether anything is at a path that may contain "*".
func present(model map[string]any, path string) bool {
	found := false
	visit(model, strings.Split(path, "/"), func(any) { found = true })
	return found
}

// public returns the model without write-only properties, as a read handler would.
func public(t *schema.Type, model map[string]any) map[string]any {
	m := format.Clone(model)
	for _, p := range t.WriteOnly {
		remove(m, strings.Split(p, "/"))
	}
	return m
}

// withoutReadOnly returns a copy of the model without read-only properties.
func withoutReadOnly(t *schema.Type, model map[string]any) map[string]any {
	m := format.Clone(model)
	for _, p := range t.ReadOnly {
		remove(m, strings.Split(p, "/"))
	}
	return m
}

// withoutNulls drops null values, at every depth: CloudFormation and Cloud Control treat them as absent.
func withoutNulls(v any) any {
	switch v := v.(type) {
	case map[string]any:
		m := make(map[string]any, len(v))
		for k, e := range v {
			if e != nil {
				m[k] = withoutNulls(e)
			}
		}
		return m
	case []any:
		l := make([]any, 0, len(v))
		for _, e := range v {
			if e != nil {
				l = append(l, withoutNulls(e))
			}
		}
		return l
	}
	return v
}

// changedPaths filters a list of paths down to those whose values differ between two models. It preserves their order.
func changedPaths(paths []string, before, after map[string]any) []string {
	var out []string
	for _, p := range paths {
		keys := strings.Split(p, "/")
		var a, b []any
		visit(before, keys, func(v any) { a = append(a, v) })
		visit(after, keys, func(v any) { b = append(b, v) })
		if !jsonvalue.Equal(a, b) {
			out = append(out, p)
		}
	}
	return out
}

// applyPatch applies an RFC 6902 document to a model.
func applyPatch(model map[string]any, document string) (map[string]any, error) {
	patch, err := jsonpatch.DecodePatch([]byte(document))
	if err != nil {
		return nil, err
	}
	out, err := patch.Apply([]byte(encode(model)))
	if err != nil {
		return nil, err
	}
	return decodeObject(string(out))
}

// pointers formats paths as a list of JSON pointers such as "/properties/A/B", as Cloud Control's error messages do.
func pointers(paths []string) string {
	out := make([]string, len(paths))
	for i, p := range paths {
		out[i] = "/properties/" + p
	}
	return strings.Join(out, ", ")
}
