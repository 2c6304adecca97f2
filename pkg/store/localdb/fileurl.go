package localdb

import (
	"net/url"
	"path/filepath"
	"strings"
)

// This file writes the path of a file as a URL, which is how SQLite takes a file together with options.

// FileURL returns the URL of an absolute path, without a query. The host is always empty, also for a network share on Windows, because SQLite
// refuses any other (https://www.sqlite.org/uri.html).
func FileURL(abs string) string {
	path := filepath.ToSlash(abs)
	if !strings.HasPrefix(path, "/") {
		path = "/" + path // It begins with a drive letter.
	}
	return "file://" + (&url.URL{Path: path}).EscapedPath()
}
