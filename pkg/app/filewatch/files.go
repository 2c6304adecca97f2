package filewatch

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"
)

// Files selects files. A file is selected if it or one of its directories matches Include, unless Exclude matches. Patterns are globs over
// slash-separated paths relative to Root; "**" matches any number of directories. Only a pattern that begins with "../" includes files
// outside Root. An exclusion that begins with "**" applies there too.
type Files struct {
	Root             string
	Include, Exclude []string
}

// Has reports whether a file is selected.
func (f Files) Has(path string) bool { return f.anyOf(f.Include, path, matches) && !f.excludes(path) }

// Without excludes a file or a whole directory. It ignores an empty path, and a directory that contains Root.
func (f Files) Without(path string) Files {
	absolute, err := filepath.Abs(path)
	if err != nil || path == "" {
		return f
	}
	if _, containsRoot := relative(absolute, f.Root); containsRoot {
		return f
	}
	if rel, _ := relative(f.Root, absolute); rel != "" {
		f.Exclude = append(slices.Clone(f.Exclude), globEscaper.Replace(rel))
	}
	return f
}

// globEscaper escapes the glob characters in a path, so that the pattern matches only that path.
var globEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "{", `\{`)

// relative returns a path relative to a directory, with slashes, and whether it is in that directory.
func relative(dir, path string) (string, bool) {
	rel, err := filepath.Rel(dir, path)
	return filepath.ToSlash(rel), err == nil && filepath.IsLocal(rel)
}

// base returns the directory to which the leading ".." of a pattern lead, and the rest of the pattern.
func (f Files) base(pattern string) (dir, rest string) {
	dir = f.Root
	for strings.HasPrefix(pattern, "../") {
		dir = filepath.Dir(dir)
		pattern = pattern[len("../"):]
	}
	if pattern == ".." {
		return filepath.Dir(dir), "**"
	}
	return dir, pattern
}

// top returns the directory that contains Root and every selected file.
func (f Files) top() string {
	top := f.Root
	for _, pattern := range f.Include {
		if dir, _ := f.base(pattern); len(dir) < len(top) {
			top = dir
		}
	}
	return top
}

// anyOf reports whether test accepts one of the patterns for a path. It passes both relative to the pattern's base.
func (f Files) anyOf(patterns []string, path string, test func(pattern, rel string) bool) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		dir, rest := f.base(pattern)
		rel, inside := relative(dir, path)
		return inside && test(rest, rel)
	})
}

func (f Files) excludes(path string) bool {
	if _, containsRoot := relative(path, f.Root); containsRoot {
		return false
	}
	if rel, inside := relative(f.Root, path); !inside {
		for strings.HasPrefix(rel, "../") {
			rel = rel[len("../"):]
		}
		if slices.ContainsFunc(f.Exclude, func(pattern string) bool { return strings.HasPrefix(pattern, "**") && matches(pattern, rel) }) {
			return true
		}
	}
	return f.anyOf(f.Exclude, path, matches)
}

// matches reports whether a pattern matches a path or one of its parent directories.
func matches(pattern, rel string) bool {
	return doublestar.MatchUnvalidated(pattern, rel) || doublestar.MatchUnvalidated(pattern+"/**", rel)
}

// mayHaveBelow reports whether a selected file can be in a directory or below it.
func (f Files) mayHaveBelow(dir string) bool {
	if _, containsRoot := relative(dir, f.Root); containsRoot {
		return true
	}
	leadsThere := func(pattern, rel string) bool { return matches(pattern, rel) || leadsThrough(pattern, rel) }
	return !f.excludes(dir) && f.anyOf(f.Include, dir, leadsThere)
}

// leadsThrough reports whether the start of a pattern, up to one of its slashes, matches a directory. A pattern can't be cut inside braces
// or brackets, so those count as "**" if they contain a slash.
func leadsThrough(pattern, dir string) bool {
	var depth, segment int
	for i := 0; i < len(pattern); i++ {
		switch pattern[i] {
		case '\\':
			i++
		case '{', '[':
			depth++
		case '}', ']':
			depth = max(depth-1, 0)
		case '/':
			if depth > 0 {
				return doublestar.MatchUnvalidated(pattern[:segment]+"**", dir)
			}
			if doublestar.MatchUnvalidated(pattern[:i], dir) {
				return true
			}
			segment = i + 1
		}
	}
	return false
}
