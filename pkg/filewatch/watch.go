// Package filewatch detects changes to the files of a CDK app. The caller decides how to react.
package filewatch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"github.com/fsnotify/fsnotify"

	"github.com/slipway-cdk/slipway/internal/util/collections"
)

// quietPeriod is how long files must stay unchanged before a change is reported. Editors and compilers write many files at once.
const quietPeriod = 300 * time.Millisecond

// deliveryDelay is how long the operating system may take to report a change that has already happened.
const deliveryDelay = 100 * time.Millisecond

// Files selects files below Root. A file is selected if it or one of its directories matches Include, unless Exclude matches. Patterns
// are globs over slash-separated paths relative to Root; "**" matches any number of directories.
type Files struct {
	Root             string
	Include, Exclude []string
}

// Has reports whether a file is selected.
func (f Files) Has(path string) bool {
	rel, inside := f.relative(path)
	return inside && matchesAny(f.Include, rel) && !matchesAny(f.Exclude, rel)
}

// Without excludes a file or a whole directory. It ignores an empty path and a path outside Root.
func (f Files) Without(path string) Files {
	absolute, err := filepath.Abs(path)
	if rel, inside := f.relative(absolute); err == nil && path != "" && inside && rel != "." {
		f.Exclude = append(slices.Clone(f.Exclude), globEscaper.Replace(rel))
	}
	return f
}

// globEscaper escapes the glob characters in a path, so that the pattern matches only that path.
var globEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "{", `\{`)

func (f Files) relative(path string) (string, bool) {
	rel, err := filepath.Rel(f.Root, path)
	return filepath.ToSlash(rel), err == nil && filepath.IsLocal(rel)
}

// matchesAny reports whether a pattern matches a path or one of its parent directories.
func matchesAny(patterns []string, rel string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return doublestar.MatchUnvalidated(pattern, rel) || doublestar.MatchUnvalidated(pattern+"/**", rel)
	})
}

// mayHaveBelow reports whether a selected file can be in a directory or below it.
func (f Files) mayHaveBelow(dir string) bool {
	rel, _ := f.relative(dir)
	if rel == "." {
		return true
	}
	leadsThere := func(pattern string) bool { return leadsThrough(pattern, rel) }
	return !matchesAny(f.Exclude, rel) && (matchesAny(f.Include, rel) || slices.ContainsFunc(f.Include, leadsThere))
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

// Watcher waits for files to change. It also reports changes that happen between two calls of Next.
type Watcher struct {
	files  Files
	events *fsnotify.Watcher
}

// Open starts watching the files, including those in directories that are created later.
func Open(files Files) (*Watcher, error) {
	events, err := fsnotify.NewWatcher()
	if err != nil {
		return nil, fmt.Errorf("watching files: %w", err)
	}
	w := &Watcher{files: files, events: events}
	if err := w.add(files.Root); err != nil {
		return nil, errors.Join(err, events.Close())
	}
	return w, nil
}

// add watches a directory and its subdirectories, except for those that can't contain a selected file. On macOS each file of a watched
// directory costs a file descriptor. add ignores directories that have been deleted in the meantime.
func (w *Watcher) add(dir string) error {
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist) && path != w.files.Root:
			return nil
		case err != nil:
			return err
		case !d.IsDir():
			return nil
		case !w.files.mayHaveBelow(path):
			return filepath.SkipDir
		}
		if err := w.events.Add(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("watching %s: %w", dir, err)
	}
	return nil
}

// Next waits until a file has changed and a short quiet period has passed. It returns the path of one changed file, relative to Root. If
// too many files changed to be reported one by one, it returns the base name of Root instead.
func (w *Watcher) Next(ctx context.Context) (string, error) {
	changed, err := w.collect(ctx, nil)
	if err != nil {
		return "", err
	}
	return changed[len(changed)-1], nil
}

// Pending returns the paths of the files that have changed since the last call of Next or Pending. It does not wait for a change.
func (w *Watcher) Pending(ctx context.Context) ([]string, error) {
	changed, err := w.collect(ctx, time.After(deliveryDelay))
	return collections.SortUnique(changed), err
}

// collect gathers the paths of changed files, and returns them in order once no file has changed for a short time. If nothing changes at
// all, it returns when the timeout channel fires.
func (w *Watcher) collect(ctx context.Context, timeout <-chan time.Time) (changed []string, err error) {
	for {
		var path string
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-timeout:
			return changed, nil
		case err := <-w.events.Errors:
			if !errors.Is(err, fsnotify.ErrEventOverflow) {
				return nil, fmt.Errorf("watching %s: %w", w.files.Root, err)
			}
			// Too many files have changed for the operating system to report each one, so report the whole directory instead.
			path = filepath.Base(w.files.Root)
		case event := <-w.events.Events:
			if path, err = w.changed(event); err != nil {
				return nil, err
			}
		}
		if path != "" {
			changed, timeout = append(changed, path), time.After(quietPeriod)
		}
	}
}

// changed returns the relative path of an event's file. It returns "" if the file is not selected or only its mode changed.
func (w *Watcher) changed(event fsnotify.Event) (string, error) {
	if event.Op == fsnotify.Chmod {
		return "", nil
	}
	if event.Has(fsnotify.Create) {
		if info, err := os.Stat(event.Name); err == nil && info.IsDir() {
			if err := w.add(event.Name); err != nil {
				return "", err
			}
		}
	}
	if !w.files.Has(event.Name) {
		return "", nil
	}
	rel, _ := w.files.relative(event.Name)
	return rel, nil
}

// Close stops watching.
func (w *Watcher) Close() error { return w.events.Close() }
