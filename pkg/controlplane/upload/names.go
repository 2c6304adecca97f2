package upload

import (
	"path"
	"strings"
	"unicode"
	"unicode/utf8"
)

// checkName returns the problem with an entry's path, or "" if the path is valid on every platform.
func checkName(name string, limit int) string {
	dir := strings.TrimSuffix(name, "/")
	switch {
	case dir == "":
		return "has no name"
	case len(name) > limit:
		return "has a name that is too long"
	case !utf8.ValidString(name):
		return "has a name that is not UTF-8"
	case strings.ContainsRune(name, '\\'):
		return "has a backslash in its name"
	case strings.HasPrefix(name, "/"):
		return "has an absolute path"
	case len(name) > 1 && name[1] == ':' && (name[0]|0x20 >= 'a' && name[0]|0x20 <= 'z'):
		return "has an absolute path (of a drive)"
	case strings.ContainsFunc(name, unicode.IsControl):
		return "has a control character in its name"
	case dir == ".." || strings.HasPrefix(dir, "../") || strings.HasSuffix(dir, "/..") || strings.Contains(dir, "/../"):
		return "leads out of the archive"
	case path.Clean(dir) != dir:
		return "has a path that can be written shorter"
	}
	return ""
}

// names detects paths that collide on some file systems: paths that differ only in case, and a path that is both a file and a directory.
type names struct {
	// files and dirs map case-folded paths to the original paths.
	files, dirs map[string]string
}

func newNames() *names { return &names{files: map[string]string{}, dirs: map[string]string{}} }

// add adds a file's path. It returns a description of any collision, or "".
func (n *names) add(name string) string {
	key := fold(name)
	if other, ok := n.files[key]; ok {
		if other == name {
			return "is there twice"
		}
		return "differs from " + quoted(other) + " in case only"
	}
	if _, ok := n.dirs[key]; ok {
		return "is a file and a directory of others"
	}
	n.files[key] = name
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		key := fold(dir)
		if other, ok := n.dirs[key]; ok {
			if other != dir {
				return "is in a directory that differs from " + quoted(other) + " in case only"
			}
			// This directory is already known, so all of its parent directories are known too.
			break
		}
		if _, ok := n.files[key]; ok {
			return "is in what is a file, too"
		}
		n.dirs[key] = dir
	}
	return ""
}

// fold returns the case-folded form of a path.
func fold(s string) string {
	return strings.Map(func(r rune) rune {
		least := r
		for f := unicode.SimpleFold(r); f != r; f = unicode.SimpleFold(f) {
			least = min(least, f)
		}
		return least
	}, s)
}

func quoted(s string) string {
	if len(s) > 200 {
		s = s[:200] + "…"
	}
	return `"` + s + `"`
}
