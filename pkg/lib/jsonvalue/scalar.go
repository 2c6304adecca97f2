package jsonvalue

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// ScalarText formats a string, number or boolean as a template parameter value. It returns false for any other type.
func ScalarText(v any) (string, bool) {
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

// FormatScalar is like ScalarText, but also accepts the numbers that Go code computes: int, int64 and float64.
func FormatScalar(v any) (string, bool) {
	switch v := v.(type) {
	case int, int64:
		return fmt.Sprint(v), true
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64), true
	}
	return ScalarText(v)
}

// SettingText is like FormatScalar, but returns "true" and "false" for all spellings of these two, such as "True".
func SettingText(v any) (string, bool) {
	text, ok := FormatScalar(v)
	if strings.EqualFold(text, "true") || strings.EqualFold(text, "false") {
		return strings.ToLower(text), true
	}
	return text, ok
}
