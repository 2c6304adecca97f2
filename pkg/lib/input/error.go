// Package input reads files that people edit. It accepts UTF-8, UTF-16 with a byte-order mark, comments and trailing commas, and
// reports the position of an error. It applies the limits of package limits. The callers interpret the content.
package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// Error explains why input can't be read. It never quotes the input, which may hold a secret.
type Error struct {
	// Line and Column count from 1, and Column counts characters. Both are 0 if the error is about the whole input.
	Line, Column int
	Reason       string
}

// Error implements error.
func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Reason
	}
	return fmt.Sprintf("line %d, column %d: %s", e.Line, e.Column, e.Reason)
}

// at returns an error at a byte offset in text.
func at(text []byte, offset int, reason string) *Error {
	before := text[:min(offset, len(text))]
	// A carriage return alone ends a line too, as it did on old Macs.
	lines := bytes.Count(before, []byte("\n")) + bytes.Count(before, []byte("\r")) - bytes.Count(before, []byte("\r\n"))
	return &Error{Line: 1 + lines, Column: 1 + utf8.RuneCount(before[bytes.LastIndexAny(before, "\r\n")+1:]), Reason: reason}
}

// decoderDepth is the nesting depth above which encoding/json rejects its input.
const decoderDepth = 10000

// Explain adds the line and column to an error from encoding/json, and removes any quoted value.
func Explain(text []byte, err error) error {
	var syntax *json.SyntaxError
	var kind *json.UnmarshalTypeError
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return at(text, len(text), "the file ends before it is complete")
	case errors.As(err, &syntax):
		// The offset points just past the invalid character.
		offset := max(int(syntax.Offset)-1, 0)
		switch {
		case strings.Contains(syntax.Error(), "exceeded max depth"):
			return at(text, offset, fmt.Sprintf("it nests deeper than %d levels", decoderDepth))
		case strings.Contains(syntax.Error(), "escape"):
			return at(text, offset, `a backslash in a string begins an escape such as \n: write \\ for the backslash itself`)
		case strings.Contains(syntax.Error(), "in string literal"):
			return at(text, offset, `a string has a line break, a tab or another control character, or its closing quote is missing`)
		}
		return at(text, offset, found(text[min(offset, len(text)):]))
	case errors.As(err, &kind):
		value, _, _ := strings.Cut(kind.Value, " ")
		why := "a JSON " + value + " is not expected there"
		if kind.Field != "" {
			why = fmt.Sprintf("field %q is a JSON %s, which is not expected there", kind.Field, value)
		}
		if errors.Unwrap(err) != nil {
			// The error comes from a custom UnmarshalJSON method, which saw only part of the text. Its offset can't be turned into a line and
			// column.
			return &Error{Reason: why}
		}
		// The offset points just past the value.
		return at(text, max(int(kind.Offset)-1, 0), why)
	}
	return err
}

// found describes the unexpected text at the start of the remaining input, for an error message.
func found(rest []byte) string {
	r, _ := utf8.DecodeRune(rest)
	switch {
	case len(rest) == 0:
		return "the file ends before it is complete"
	case bytes.HasPrefix(rest, []byte("```")):
		return "there is a Markdown fence (```), as copied from a page: remove its lines"
	case r == '"':
		return "a comma or a colon is missing before this text"
	case r == '\'', r == '‘', r == '’', r == '“', r == '”', r == '„', r == '`':
		return "JSON has straight double quotes around text"
	case r == '\u00a0', r == '\u202f', r == '\u3000':
		return "there is a no-break space, as copied from a web page"
	case r == '#':
		return "a comment begins with //, where a file can have one"
	case r == '/':
		return "a comment or a slash is not allowed there"
	case r == '}', r == ']':
		return fmt.Sprintf("%q is not expected there: a value is missing, or there is a comma too many before it", r)
	case strings.ContainsRune("{[:,", r):
		return fmt.Sprintf("%q is not expected there", r)
	}
	return "JSON has text in double quotes, numbers, true, false and null"
}
