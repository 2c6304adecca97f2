package jsonvalue

import (
	"bytes"
	"encoding/json"
)

// ValuesOf returns the values of a key that have the type T, anywhere in a JSON document. It does not decode the rest, because every deploy
// calls it for all templates of the app.
func ValuesOf[T any](document []byte, key string) (values []T) {
	for _, after := range bytes.Split(document, []byte(`"`+key+`"`))[1:] {
		var v T
		if text, isKey := bytes.CutPrefix(bytes.TrimSpace(after), []byte(":")); isKey && json.NewDecoder(bytes.NewReader(text)).Decode(&v) == nil {
			values = append(values, v)
		}
	}
	return values
}
