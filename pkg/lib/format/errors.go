package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// NewerError reports a file that a newer version of Slipway wrote. The file is valid, but this version can't read it.
type NewerError struct {
	File string
	// Version is the file's format version, and Reads is the highest version that this program reads.
	Version, Reads int
}

// Error implements error.
func (e *NewerError) Error() string {
	return fmt.Sprintf("%s has the newer format version %d, and this Slipway reads up to %d: upgrade Slipway", e.File, e.Version, e.Reads)
}

// Unwrap returns the problem as a diagnostic, for diag.From.
func (e *NewerError) Unwrap() error {
	return diag.Diagnostic{
		Severity: diag.Error, Code: "newer_format", Summary: fmt.Sprintf("%s has the newer format version %d", e.File, e.Version),
		Detail: fmt.Sprintf("this Slipway reads up to %d", e.Reads), Next: "Nothing was changed. Upgrade Slipway, then run the command again.",
	}
}

// DamagedError reports a file that is corrupt or belongs to another program. The message never quotes a value from the file.
type DamagedError struct {
	File string
	// Version is the file's format version, or 0 if it could not be determined.
	Version int
	// Reason identifies the field or byte offset of the problem.
	Reason string
}

// Error implements error.
func (e *DamagedError) Error() string { return e.summary() + ": " + e.Reason }

func (e *DamagedError) summary() string {
	version := ""
	if e.Version > 0 {
		version = fmt.Sprintf(" (format version %d)", e.Version)
	}
	return e.File + version + " can't be read"
}

// Unwrap returns the problem as a diagnostic, for diag.From.
func (e *DamagedError) Unwrap() error {
	return diag.Diagnostic{
		Severity: diag.Error, Code: "file_damaged", Summary: e.summary(), Detail: e.Reason,
		Next: "Nothing was changed. Restore the file's last good version, or move it away if Slipway has not written it.",
	}
}

// IsRefused reports whether err means that this program can't read a file, so that a retry will not help.
func IsRefused(err error) bool {
	var newer *NewerError
	var broken *DamagedError
	return errors.As(err, &newer) || errors.As(err, &broken)
}

// damaged converts a JSON decoding error to a DamagedError.
func damaged(file string, version int, body []byte, err error) error {
	return &DamagedError{File: file, Version: version, Reason: Explain(body, err)}
}

// Explain says where the decoding of body has failed with err. It names no Go type, and quotes no value from the file.
func Explain(body []byte, err error) string {
	var syntax *json.SyntaxError
	var typeErr *json.UnmarshalTypeError
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Sprintf("it ends after %d bytes, before it is complete", len(body))
	case errors.As(err, &syntax):
		return fmt.Sprintf("at byte %d it is not JSON: %s", syntax.Offset, syntax.Error())
	case errors.As(err, &typeErr):
		place := "a value"
		if typeErr.Field != "" {
			place = "field " + typeErr.Field
		}
		found, _, _ := strings.Cut(typeErr.Value, " ")
		return fmt.Sprintf("%s is of the kind %s and should be %s", place, found, kind(typeErr.Type))
	}
	return err.Error()
}

// kind returns the JSON type that corresponds to a Go type.
func kind(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Struct, reflect.Map:
		return "object"
	case reflect.Slice, reflect.Array:
		return "array"
	case reflect.String:
		return "string"
	case reflect.Bool:
		return "bool"
	default:
		return "number"
	}
}

// Shape guesses the type of a JSON value from its beginning, for an error message. It returns words such as "a list" or "null".
func Shape(body []byte) string {
	text := bytes.TrimLeft(body, " \t\r\n")
	if len(text) == 0 {
		return "empty"
	}
	switch c := text[0]; {
	case c == '{':
		return "an object"
	case c == '[':
		return "a list"
	case c == '"':
		return "a string"
	case c == '-', c >= '0' && c <= '9':
		return "a number"
	case bytes.HasPrefix(text, []byte("true")), bytes.HasPrefix(text, []byte("false")):
		return "a boolean"
	case bytes.HasPrefix(text, []byte("null")):
		return "null"
	}
	return "no JSON"
}
