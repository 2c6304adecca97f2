package template

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// Encode returns JSON from which Parse reads the same template. It is used to store expanded templates. Parameters, Resources, Outputs
// and the objects inside Fn::ToJsonString keep their key order, and all other keys are sorted. Numbers keep their original notation.
func (t *Template) Encode() ([]byte, error) {
	order := map[string][]string{"Parameters": t.ParameterOrder, "Resources": t.Order, "Outputs": t.OutputOrder}
	w := newWriter()
	w.out.WriteByte('{')
	for i, name := range slices.Sorted(maps.Keys(t.Document)) {
		if i > 0 {
			w.out.WriteByte(',')
		}
		err := w.key(name)
		if section, isObject := t.Document[name].(map[string]any); err == nil && isObject {
			err = w.object(section, complete(order[name], section))
		} else if err == nil {
			err = w.value(t.Document[name])
		}
		if err != nil {
			return nil, fmt.Errorf("encoding %s: %w", name, err)
		}
	}
	w.out.WriteByte('}')
	return w.out.Bytes(), nil
}

// EncodeValue returns a template value as compact JSON, with object keys in the order of Keys.
func EncodeValue(v any) (string, error) {
	w := newWriter()
	if err := w.value(v); err != nil {
		return "", err
	}
	return w.out.String(), nil
}

// complete returns all keys of m. It starts with those that order lists, in that order, and appends the remaining keys.
func complete(order []string, m map[string]any) []string {
	seen := make(map[string]bool, len(m))
	keys := make([]string, 0, len(m))
	for _, key := range slices.Concat(order, Keys(m)) {
		if _, there := m[key]; there && !seen[key] {
			seen[key] = true
			keys = append(keys, key)
		}
	}
	return keys
}

// writer writes values of a template as JSON.
type writer struct {
	out  *bytes.Buffer
	json *json.Encoder
}

func newWriter() writer {
	var out bytes.Buffer
	w := writer{out: &out, json: json.NewEncoder(&out)}
	w.json.SetEscapeHTML(false)
	return w
}

func (w writer) value(v any) error {
	switch v := v.(type) {
	case map[string]any:
		if v != nil {
			return w.object(v, Keys(v))
		}
	case []any:
		if v != nil {
			return w.list(v)
		}
	}
	if err := w.json.Encode(v); err != nil {
		return err
	}
	w.out.Truncate(w.out.Len() - 1) // remove the trailing newline
	return nil
}

func (w writer) key(key string) error {
	err := w.value(key)
	w.out.WriteByte(':')
	return err
}

func (w writer) object(m map[string]any, keys []string) error {
	w.out.WriteByte('{')
	for i, key := range keys {
		if i > 0 {
			w.out.WriteByte(',')
		}
		if err := w.key(key); err != nil {
			return err
		}
		if err := w.value(m[key]); err != nil {
			return err
		}
	}
	w.out.WriteByte('}')
	return nil
}

func (w writer) list(list []any) error {
	w.out.WriteByte('[')
	for i, v := range list {
		if i > 0 {
			w.out.WriteByte(',')
		}
		if err := w.value(v); err != nil {
			return err
		}
	}
	w.out.WriteByte(']')
	return nil
}
