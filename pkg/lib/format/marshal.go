package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// Marshal is like json.Marshal, but does not escape HTML characters, so stored text stays readable.
func Marshal(v any) ([]byte, error) {
	text, err := jsonvalue.Encode(v, "")
	return bytes.TrimSuffix(text, []byte("\n")), err
}

// Unmarshal is like json.Unmarshal, but decodes numbers in untyped fields as json.Number, which preserves their notation.
func Unmarshal(data []byte, into any) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	if err := dec.Decode(into); err != nil {
		return err
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return errors.New("there is more text after the JSON value")
	}
	return nil
}

// Clone copies a JSON value deeply.
func Clone[T any](v T) T {
	cloned, _ := clone(v).(T)
	return cloned
}

func clone(v any) any {
	switch v := v.(type) {
	case map[string]any:
		if v == nil {
			return v
		}
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[k] = clone(e)
		}
		return out
	case []any:
		return collections.Map(v, clone)
	}
	return v
}
