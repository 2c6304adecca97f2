package secret

import (
	"strconv"
	"strings"
)

const (
	referenceOpen  = "{{slipway:vault:"
	referenceClose = "}}"
)

// Handle returns the placeholder that stands for a secret in stored files: "{{slipway:vault:ID:N}}". The vault entry with that ID holds a
// list, and the secret is item n of the list. A placeholder always replaces a whole scalar of a JSON value, never part of a string.
func Handle(entryID string, n int) string {
	return referenceOpen + entryID + ":" + strconv.Itoa(n) + referenceClose
}

// ParseHandle parses a placeholder of the form "{{slipway:vault:ID:N}}", which stands for a secret in the vault.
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

// Concealed returns v with every secret's placeholder ("{{slipway:vault:ID:N}}") replaced by "***". A stack's state stores values in this
// form.
func Concealed(v any) any {
	return Leaves(v, func(leaf any) any {
		if _, _, ok := ParseHandle(leaf); ok {
			return Mask
		}
		return leaf
	})
}
