package state

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// Errors that callers handle.
var (
	// ErrNotFound means that the state, sidecar, journal, index or lock does not exist.
	ErrNotFound = errors.New("not found in the state store")
	// ErrModified means that the stored file differs both from the version that the caller read and from the version that the caller tried to
	// write.
	ErrModified = errors.New("modified by another process since it was read")
	// ErrLockLost means that the caller no longer holds the lock. It must stop without writing anything.
	ErrLockLost = errors.New("the stack lock was lost")
)

// IsNotFound reports whether err wraps ErrNotFound.
func IsNotFound(err error) bool { return errors.Is(err, ErrNotFound) }

// VersionError reports a file whose format version this release does not know. Such a file is not read partially, because an ignored
// field could be essential.
type VersionError struct {
	// File says what kind of file it is, such as "state record", "rollback journal", "exports index" or "sidecar".
	File    string
	Stack   string
	Version string // as written in the file
	Known   int    // the highest version that can be read
	// Fields are the keys of a stack's state that this release does not know.
	Fields []string
}

// Error implements error.
func (e *VersionError) Error() string {
	of := ""
	if e.Stack != "" {
		of = " of stack " + e.Stack
	}
	return fmt.Sprintf("the %s%s has the %s, and this Slipway reads up to %d: upgrade Slipway", e.File, of, e.version(), e.Known)
}

// Newer reports whether the version is valid but too new. If it returns false, the version is invalid.
func (e *VersionError) Newer() bool {
	n, err := strconv.Atoi(e.Version)
	return err == nil && n > e.Known
}

func (e *VersionError) version() string {
	kind := "unknown"
	if e.Newer() {
		kind = "newer"
	}
	return kind + " format version " + Printable(e.Version)
}

// Unwrap returns the problem as a diagnostic, for diag.From.
func (e *VersionError) Unwrap() error {
	d := diag.Diagnostic{
		Severity: diag.Error, Code: "newer_format", Stack: e.Stack, Summary: "the " + e.File + " has the " + e.version(),
		Detail: fmt.Sprintf("this Slipway reads up to %d", e.Known),
		Next:   "Nothing was changed. Upgrade Slipway, then run the command again.",
	}
	if len(e.Fields) > 0 && e.Newer() {
		d.Detail += ", and can't honour " + texts.FirstFew(e.Fields, 5)
		d.Next = "Nothing was changed. Use the tool that wrote the state, or upgrade Slipway once a release reads that version."
	}
	return d
}

// DamagedError reports a file that does not match its format. The Diagnostics field lists every invalid field of the file.
type DamagedError struct {
	Diagnostics diag.Diagnostics
}

// Error implements error.
func (e *DamagedError) Error() string { return e.Diagnostics.Error() }

// Unwrap returns the diagnostics, for diag.From.
func (e *DamagedError) Unwrap() error { return e.Diagnostics }

// IsDamaged reports whether err says that a file is damaged.
func IsDamaged(err error) bool {
	var d *DamagedError
	return errors.As(err, &d)
}

// Printable removes control characters, and invisible characters that reorder text, from s. Text that others wrote to a lock or to the
// state must not control the terminal (docs/maintainers/state-format.md#lock).
func Printable(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.Is(unicode.Cf, r) || r == '\u2028' || r == '\u2029' || r == unicode.ReplacementChar {
			return -1
		}
		return r
	}, s)
}

func clip(s string) string {
	const most = 40
	if r := []rune(s); len(r) > most {
		return string(r[:most]) + "…"
	}
	return s
}
