package texts

import (
	"strings"

	"github.com/slipway-cdk/slipway/internal/util/lazy"
)

var needsNoQuotes = lazy.Regexp(`^[\w@%+=:,./-]+$`)

// ForShell quotes text as one argument for a POSIX shell.
func ForShell(text string) string {
	if needsNoQuotes().MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
