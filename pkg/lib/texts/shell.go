package texts

import (
	"runtime"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

var (
	needsNoQuotes = lazy.Regexp(`^[\w@%+=:,./-]+$`)
	// needsNoQuotesOnWindows also matches the name of a nested stack. No shell expands a tilde inside a word.
	needsNoQuotesOnWindows = lazy.Regexp(`^([\w@%+=:,./-]|\b~)+$`)
)

// ForShell quotes text as one argument for the shells of this system.
func ForShell(text string) string { return forShellOf(runtime.GOOS, text) }

// forShellOf is ForShell for the given system. cmd.exe knows only double quotes. PowerShell and Git's bash read those too, but would change
// some characters between them, so a text with such a character keeps its single quotes.
func forShellOf(goos, text string) string {
	windows := goos == "windows"
	changesInDoubleQuotes := strings.ContainsAny(text, "\"$`") || strings.HasSuffix(text, `\`)

	switch {
	case needsNoQuotes().MatchString(text), windows && needsNoQuotesOnWindows().MatchString(text):
		return text
	case windows && !changesInDoubleQuotes:
		return `"` + text + `"`
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
