package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/tailscale/hujson"

	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// JSON converts one JSON value that may contain comments and trailing commas to standard JSON. The comments and trailing commas become
// spaces, so byte offsets are the same as in the result of Text. Any error is an *Error.
func JSON(b []byte) ([]byte, error) {
	v, err := Parse(b)
	if err != nil {
		return nil, err
	}
	v.Standardize()
	return v.Pack(), nil
}

// Parse is like JSON, but keeps the comments, for a file that will be rewritten.
func Parse(b []byte) (hujson.Value, error) {
	text, err := Text(b)
	if err != nil {
		return hujson.Value{}, err
	}
	// Check the nesting depth first, because the parser is recursive. Then give the parser a copy of the text, because the parsed value
	// keeps pointing into the bytes that it was parsed from.
	if err := shallow(text); err != nil {
		return hujson.Value{}, err
	}
	v, err := hujson.Parse(bytes.Clone(text))
	if err != nil {
		return hujson.Value{}, explainParser(text, err)
	}
	return v, nil
}

// explainParser replaces an error from the hujson parser with one that doesn't quote the input, because the input may contain secrets.
func explainParser(text []byte, err error) error {
	var line, column int // in bytes
	if _, scanErr := fmt.Sscanf(err.Error(), "hujson: line %d, column %d:", &line, &column); scanErr != nil {
		return &Error{Reason: "it is not JSON"}
	}
	offset := 0
	for ; line > 1; line-- {
		offset += bytes.IndexByte(text[offset:], '\n') + 1
	}
	offset += column - 1
	rest := text[offset:]
	switch {
	case bytes.HasPrefix(rest, []byte("/*")):
		return at(text, offset, "this comment has no end")
	case strings.HasSuffix(err.Error(), "after top-level value"):
		return at(text, offset, trailing)
	}
	// For an invalid string, hujson only reports where the string starts. Use encoding/json to find the invalid character.
	var syntax *json.SyntaxError
	if bytes.HasPrefix(rest, []byte(`"`)) && errors.As(json.NewDecoder(bytes.NewReader(rest)).Decode(new(string)), &syntax) {
		syntax.Offset += int64(offset)
		return Explain(text, syntax)
	}
	return at(text, offset, found(rest))
}

const trailing = "something follows after the end"

// Decode decodes one JSON value from the result of JSON or Text. Numbers in untyped fields become json.Number. The error is an *Error
// if its position is known.
func Decode(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return decode(d, text, into)
}

// DecodeKnown is like Decode, but rejects unknown fields.
func DecodeKnown(text []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	return decode(d, text, into)
}

func decode(d *json.Decoder, text []byte, into any) error {
	if err := d.Decode(into); err != nil {
		return Explain(text, err)
	}
	end := int(d.InputOffset())
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return at(text, end+len(text[end:])-len(bytes.TrimLeft(text[end:], " \t\r\n")), trailing)
	}
	return nil
}

// shallow rejects input that nests deeper than limits.Depth, or that has a string without a closing quote on the same line.
func shallow(text []byte) error {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '{', '[':
			if depth++; depth > limits.Depth {
				return at(text, i, fmt.Sprintf("it nests deeper than %d levels", limits.Depth))
			}
		case '}', ']':
			depth--
		case '"':
			start := i
			for i++; i < len(text) && text[i] != '"' && text[i] != '\n'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
			if i >= len(text) || text[i] == '\n' {
				return at(text, start, "the text that begins here has no closing quote in its line")
			}
		case '/':
			i += comment(text[i:])
		}
	}
	return nil
}

// comment returns the offset of the last byte of the comment at the start of text, or 0 if text does not start with a comment. For a
// comment that is not terminated, it returns len(text).
func comment(text []byte) int {
	end := ""
	switch {
	case bytes.HasPrefix(text, []byte("//")):
		end = "\n"
	case bytes.HasPrefix(text, []byte("/*")):
		end = "*/"
	default:
		return 0
	}
	n := bytes.Index(text[2:], []byte(end))
	if n < 0 {
		return len(text)
	}
	return 2 + n + len(end) - 1
}
