// Package scalar converts the scalar values of decoded JSON to text.
package scalar

import (
	"encoding/json"
	"fmt"
	"strconv"
)

// Text formats a string, number or boolean as a template parameter value. It returns false for any other type.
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

// Format is like Text, but also accepts the numbers that Go code computes: int, int64 and float64.
func Format(v any) (string, bool) {
	switch v := v.(type) {
	case int, int64:
		return fmt.Sprint(v), true
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64), true
	}
	return Text(v)
}
