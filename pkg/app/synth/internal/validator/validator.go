// Package validator speeds up the template validator of aws-cdk-lib, most of whose time is overhead of V8. NODE_OPTIONS loads
// validator.cjs, and so reaches the jsii kernel of an app in any language. No check is skipped, and no result is cached.
package validator

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/atomicfile"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

//go:embed validator.cjs
var script []byte

// NodeOptions returns the value of NODE_OPTIONS that loads the script for a command in dir, and keeps the options of the environment. It
// returns false if the validator is off, if the variable could hide other options of the user, or if the script can't be written.
func NodeOptions(command, dir string, getenv func(string) string) (string, bool) {
	if runtime.GOOS == "windows" || getenv("CDK_VALIDATION") == "false" || conflicts(command, dir, getenv) {
		return "", false
	}

	file, ok := install(cacheDir(getenv))
	if !ok {
		return "", false
	}
	// The script comes first, because another one may load the validator.
	return strings.TrimSpace(`--require "` + file + `" ` + getenv("NODE_OPTIONS")), true
}

// cacheDir is os.UserCacheDir for the app's environment. Without a home directory, the result is a relative path.
func cacheDir(getenv func(string) string) string {
	if runtime.GOOS == "darwin" {
		return filepath.Join(getenv("HOME"), "Library", "Caches")
	}
	return cmp.Or(getenv("XDG_CACHE_HOME"), filepath.Join(getenv("HOME"), ".cache"))
}

// install writes the script below the user's cache directory, and returns its path. A temporary file would not do: a build tool's daemon may
// inherit NODE_OPTIONS and outlive the command, and Node.js does not start if the file is missing.
func install(cache string) (file string, ok bool) {
	if !filepath.IsAbs(cache) || strings.ContainsAny(cache, `"\`) {
		return "", false
	}
	if _, err := os.Stat(filepath.Dir(cache)); err != nil { // A home directory is not ours to create.
		return "", false
	}

	file = filepath.Join(cache, "slipway", fmt.Sprintf("validator-%.8x.cjs", sha256.Sum256(script)))
	if text, err := input.File(file, limits.Settings); err == nil && bytes.Equal(text, script) {
		return file, true
	}
	return file, os.MkdirAll(filepath.Dir(file), 0o700) == nil && atomicfile.Replace(file, script) == nil
}
