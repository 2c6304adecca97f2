// Package nodefiles reads the files that configure Node.js and its tools, for the shortcuts of synthesis.
package nodefiles

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// WithParents returns a directory and all of its parents.
func WithParents(dir string) []string {
	dirs := []string{dir}
	for dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		dirs = append(dirs, dir)
	}
	return dirs
}

// Resolve returns the path that a name means in a directory.
func Resolve(dir, name string) string {
	if filepath.IsAbs(name) {
		return filepath.Clean(name)
	}
	return filepath.Join(dir, name)
}

// ReadJSON decodes a file that may have comments and trailing commas, as tsconfig.json may.
func ReadJSON(file string, into any) error {
	text, err := input.File(file, limits.Settings)
	if err != nil {
		return err
	}
	if text, err = input.JSON(text); err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// Options matches NODE_OPTIONS, and the names that npm and pnpm have for it.
var Options = lazy.Regexp(`(?i)node[-_]?options`)

// MaySetOptions reports whether a file mentions NODE_OPTIONS or can't be read. It does not read a named pipe, through which a password
// manager may provide variables.
func MaySetOptions(file string) bool {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return !errors.Is(err, fs.ErrNotExist)
	}
	text, err := input.File(file, limits.Settings)
	return err != nil || Options().Match(text)
}
