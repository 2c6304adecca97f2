package command

import (
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// This file quotes the values of a .env file. The format has no specification, so it uses the syntax on which sh, Node.js's --env-file,
// the npm package dotenv and python-dotenv agree.

// envFidelity says which programs read a quoted value back unchanged.
type envFidelity int

const (
	// readEverywhere means that sh and the dotenv libraries do.
	readEverywhere envFidelity = iota
	// readOnlyByShell means that sh does, but some dotenv libraries unescape or expand a part of the value.
	readOnlyByShell
	// readNowhere means that the value must not be written.
	readNowhere
)

var (
	// An assignment in sh expands no globs and no braces. Quotes are a last resort, because Docker's --env-file keeps them.
	needsNoQuotes = lazy.Regexp(`^([A-Za-z0-9_./:@%+,=?!*^~\[\]{}-]|[^\x00-\x7f\p{Z}\p{C}])*$`)
	// homeDirectory matches a tilde that sh may expand.
	homeDirectory = lazy.Regexp(`(^|[:=])~`)
	// Even within single quotes, dotenv-expand expands $NAME and runs $(COMMAND). python-dotenv expands ${NAME}, and takes a backslash before
	// another one or before the quote as an escape.
	interpreted = lazy.Regexp(`\$|\\\\|\\$`)
)

// quoteForEnv returns a value as it is written after "KEY=".
func quoteForEnv(value string) (string, envFidelity) {
	control := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }
	switch {
	case strings.ContainsFunc(value, control):
		return "", readNowhere
	case needsNoQuotes().MatchString(value) && !homeDirectory().MatchString(value):
		return value, readEverywhere
	case !strings.Contains(value, "'") && interpreted().MatchString(value):
		return "'" + value + "'", readOnlyByShell
	case !strings.Contains(value, "'"):
		return "'" + value + "'", readEverywhere
	case !strings.ContainsAny(value, "\"$`\\"):
		return `"` + value + `"`, readEverywhere
	case strings.Contains(value, "\n"):
		// A library that misreads the quotes would take the value's other lines for variables.
		return "", readNowhere
	}
	return "'" + strings.ReplaceAll(value, "'", `'\''`) + "'", readOnlyByShell
}
