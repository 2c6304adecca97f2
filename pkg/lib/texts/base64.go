package texts

import (
	"encoding/base64"
	"strings"
	"unicode"
	"unicode/utf8"
)

// FromBase64 decodes a script, such as an instance's user data. It requires white space in the result, so that a word that happens to be
// valid Base64 does not count.
func FromBase64(s string) (text string, ok bool) {
	decoded, err := base64.StdEncoding.DecodeString(s)
	if err != nil {
		return "", false
	}

	text = string(decoded)
	binary := func(r rune) bool { return !unicode.IsPrint(r) && !unicode.IsSpace(r) }
	isScript := strings.HasPrefix(text, "#!") || (len(text) >= 12 && strings.ContainsAny(text, " \n"))
	return text, isScript && utf8.ValidString(text) && !strings.ContainsFunc(text, binary) && base64.StdEncoding.EncodeToString(decoded) == s
}
