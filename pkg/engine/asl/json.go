package asl

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// doc is a JSON value together with its encoded text. The text is encoded once, and reused for all events and size checks. Values are
// never modified in place, so several docs may share a value.
type doc struct {
	value any
	text  string
}

func newDoc(value any) (doc, error) {
	text, err := encode(value)
	if err != nil {
		return doc{}, err
	}
	return doc{value: value, text: text}, nil
}

// encode writes compact JSON without HTML escaping. Map keys come out sorted.
func encode(v any) (string, error) {
	text, err := format.Marshal(v)
	if err != nil {
		return "", fmt.Errorf("encoding JSON: %w", err)
	}
	return string(text), nil
}

// decode parses one JSON value. Numbers are decoded as json.Number.
func decode(text []byte) (any, error) {
	var v any
	err := format.Unmarshal(text, &v)
	return v, err
}

// decodeStrict parses one JSON value and rejects duplicate object keys. By contrast, encoding/json silently keeps the last value of a
// duplicate key.
func decodeStrict(text []byte) (any, error) {
	v, err := decode(text)
	if err != nil || keysInValue(v) == keysInText(text) {
		return v, err
	}
	// The text has more keys than the decoded value, so a key is duplicated. Decode again token by token, which is slow, to find it.
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return strictValue(d)
}

func keysInValue(v any) (n int) {
	for range jsonvalue.Keys(v) {
		n++
	}
	return n
}

// keysInText counts the object keys in valid JSON, by counting the colons that are outside strings.
func keysInText(text []byte) (n int) {
	inString := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case c == ':' && !inString:
			n++
		}
	}
	return n
}

func strictValue(d *json.Decoder) (any, error) {
	t, err := d.Token()
	if err != nil {
		return nil, err
	}
	switch t {
	case json.Delim('{'):
		object := map[string]any{}
		for d.More() {
			key, err := d.Token()
			if err != nil {
				return nil, err
			}
			name := key.(string)
			if _, twice := object[name]; twice {
				return nil, fmt.Errorf("key %q occurs twice in one object", name)
			}
			if object[name], err = strictValue(d); err != nil {
				return nil, err
			}
		}
		_, err := d.Token()
		return object, err
	case json.Delim('['):
		list := []any{}
		for d.More() {
			v, err := strictValue(d)
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		_, err := d.Token()
		return list, err
	}
	return t, nil
}
