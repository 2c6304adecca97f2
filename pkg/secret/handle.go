package secret

import (
	"strconv"
	"strings"
)

const (
	referenceOpen  = "{{slipway:vault:"
	referenceClose = "}}"
)

// Handle returns a reference to item n of the list that a vault entry holds. The format is "{{slipway:vault:ID:N}}". A reference always
// replaces a whole leaf of a JSON value.
func Handle(entryID string, n int) string {
	return referenceOpen + entryID + ":" + strconv.Itoa(n) + referenceClose
}

// ParseHandle parses a vault reference in the format of Handle.
func ParseHandle(leaf any) (entryID string, n int, ok bool) {
	s, isText := leaf.(string)
	if !isText {
		return "", 0, false
	}
	s, opened := strings.CutPrefix(s, referenceOpen)
	s, closed := strings.CutSuffix(s, referenceClose)
	entryID, index, found := strings.Cut(s, ":")
	n, err := strconv.Atoi(index)
	if !opened || !closed || !found || err != nil || n < 0 || len(entryID) != 32 || strings.Trim(entryID, "0123456789abcdef") != "" {
		return "", 0, false
	}
	return entryID, n, true
}

// Concealed returns v with every vault reference replaced by Mask. The state stores values in this form.
func Concealed(v any) any {
	return Leaves(v, func(leaf any) any {
		if _, _, ok := ParseHandle(leaf); ok {
			return Mask
		}
		return leaf
	})
}
