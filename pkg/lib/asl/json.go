package asl

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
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
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	v, err := strictValue(d)
	if errors.Is(err, io.EOF) {
		return nil, io.ErrUnexpectedEOF
	}
	if err != nil {
		return nil, err
	}

	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("there is more text after the JSON value")
	}
	return v, nil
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
