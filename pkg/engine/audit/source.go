package audit

import (
	"net/url"
	"strings"
	"unicode"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// maxSourceURL is the length of the longest address that a record keeps, in bytes.
const maxSourceURL = 500

// hostPattern is stricter than package url, which allows the characters of HTML and of a chat's markup in a host.
var hostPattern = lazy.Regexp(`^([\w.-]+|\[[0-9a-fA-F:.]+\])(:\d+)?$`)

// SourceURL returns the address of a pull request or job as a record keeps it: without credentials, query, fragment and control
// characters, because all callers can read it. It returns "" if the text is not an HTTP or HTTPS address, or is too long. A shortened
// address would lead to another page.
func SourceURL(text string) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, text)
	u, err := url.Parse(strings.TrimSpace(text))
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") || !hostPattern().MatchString(u.Host) {
		return ""
	}
	kept := (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()
	if len(kept) > maxSourceURL {
		return ""
	}
	return kept
}

// Claimed returns an address with the note that nobody has verified it, or "" if there is no address.
func Claimed(sourceURL string) string {
	if sourceURL == "" {
		return ""
	}
	return sourceURL + " (the caller's claim)"
}
