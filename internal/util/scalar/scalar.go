// Package scalar converts the scalar values of decoded JSON to text.
package scalar

import (
	"encoding/json"
	"strconv"
)

// Text returns a string, number or boolean as the text that a template parameter takes. It returns false for any other value.
func Text(v any) (string, bool) {
	switch v := v.(type) {
	case string:
		return v, true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	}
	return "", false
}
