package input

import (
	"bytes"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const unknownEncoding = "the text is neither UTF-8 nor UTF-16 with a byte-order mark: save the file as UTF-8"

// Text converts UTF-8, or UTF-16 with a byte-order mark, to UTF-8 without that mark. It returns an *Error for empty input and for other
// encodings. It never guesses an encoding, because a wrong guess would silently change values.
func Text(b []byte) ([]byte, error) {
	text, _, err := transform.Bytes(transform.Chain(unicode.BOMOverride(transform.Nop), encoding.UTF8Validator), b)

	switch {
	case bytes.Contains(text, []byte{0}): // UTF-32, and UTF-16 without its mark, can be valid UTF-8 with zero bytes.
		return nil, &Error{Reason: unknownEncoding}
	case err != nil: // The text ends before the invalid character.
		return nil, at(text, len(text), unknownEncoding)
	case len(bytes.TrimSpace(text)) == 0:
		return nil, &Error{Reason: "it is empty"}
	}
	return text, nil
}
