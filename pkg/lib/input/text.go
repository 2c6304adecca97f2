package input

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// Text converts UTF-8 or UTF-16 input to UTF-8 without a byte-order mark. It returns an *Error for empty input and for other encodings.
// It never guesses a code page, because a wrong guess would silently change values.
func Text(b []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(b, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(b, []byte("\x00\x00\xfe\xff")):
		return nil, &Error{Reason: "it is saved as UTF-32: save it as UTF-8"}
	case bytes.HasPrefix(b, []byte("\xff\xfe")):
		return fromUTF16(b[2:], binary.LittleEndian)
	case bytes.HasPrefix(b, []byte("\xfe\xff")):
		return fromUTF16(b[2:], binary.BigEndian)
	// Without a byte-order mark, a zero byte in the first character indicates UTF-16 (RFC 4627 §3).
	case len(b) > 1 && b[0] != 0 && b[1] == 0:
		return fromUTF16(b, binary.LittleEndian)
	case len(b) > 1 && b[0] == 0 && b[1] != 0:
		return fromUTF16(b, binary.BigEndian)
	}
	return checked(bytes.TrimPrefix(b, []byte("\xef\xbb\xbf")))
}

func fromUTF16(b []byte, order binary.ByteOrder) ([]byte, error) {
	if len(b)%2 != 0 {
		return nil, &Error{Reason: "it is saved as UTF-16 and half of its last character is missing: save it as UTF-8"}
	}
	out := make([]byte, 0, len(b)/2)
	for i := 0; i < len(b); i += 2 {
		r := rune(order.Uint16(b[i:]))
		if utf16.IsSurrogate(r) {
			if i += 2; i < len(b) {
				r = utf16.DecodeRune(r, rune(order.Uint16(b[i:])))
			}
			if i >= len(b) || r == utf8.RuneError {
				return nil, at(out, len(out), "the UTF-16 text has an unpaired surrogate: save the file as UTF-8")
			}
		}
		out = utf8.AppendRune(out, r)
	}
	return checked(out)
}

func checked(text []byte) ([]byte, error) {
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, &Error{Reason: "it is empty"}
	}
	if utf8.Valid(text) {
		return text, nil
	}
	offset := 0
	for {
		r, n := utf8.DecodeRune(text[offset:])
		if r == utf8.RuneError && n == 1 {
			return nil, at(text, offset, "this character is not UTF-8: save the file as UTF-8, not in a code page such as Windows-1252")
		}
		offset += n
	}
}
