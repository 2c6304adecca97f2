package jsonvalue

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"
)

// ParseNumber parses the numeric strings that templates use: "5", " 5", "+5", "007", "1e3", ".5". It rejects infinities and hexadecimal
// numbers, which JSON does not have.
func ParseNumber(s string) (json.Number, bool) {
	s = strings.TrimSpace(s)
	if isNumber(s) {
		return json.Number(s), true
	}
	if strings.Trim(s, "+-.0123456789eE") != "" {
		return "", false
	}

	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		return json.Number(strconv.FormatInt(n, 10)), true
	}
	if f, err := strconv.ParseFloat(s, 64); err == nil && !math.IsInf(f, 0) {
		return json.Number(strconv.FormatFloat(f, 'f', -1, 64)), true
	}
	return "", false
}

// isNumber reports whether a text is a JSON number (RFC 8259 §6).
func isNumber(s string) bool {
	if s == "" || (s[0] != '-' && (s[0] < '0' || s[0] > '9')) {
		return false
	}
	return json.Valid([]byte(s))
}
