// Package cachedir finds the directory in which Slipway keeps its files on this machine. That is slipway in the user's cache directory. A
// container may have no home directory that can be written, so there are two fallbacks: .slipway in the working directory, and then a
// private directory in the temporary directory.
package cachedir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/atomicfile"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// inProject is the name of the fallback in the working directory. The sandbox has the same default.
const inProject = ".slipway"

// Path returns the first directory that can be written. It creates only the one in the temporary directory, because another user could
// otherwise take that name. If none can be written, it returns .slipway.
func Path() string {
	dir, _ := find() // The caller's first write reports the problem.
	return dir
}

// Create is Path, but also creates the directory. The error says what to do if none can be written.
func Create() (string, error) {
	dir, err := find()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", fmt.Errorf("creating the directory for Slipway's files: %w", err)
	}

	ignore := filepath.Join(dir, ".gitignore")
	if _, err := os.Lstat(ignore); err != nil && filepath.Base(dir) == inProject {
		_ = atomicfile.Replace(ignore, []byte("*\n")) // Without the file, Git only lists the directory.
	}
	return dir, nil
}

func find() (string, error) {
	var preferred []string
	if cache, err := os.UserCacheDir(); err == nil {
		preferred = append(preferred, filepath.Join(cache, "slipway"))
	}
	if project, err := filepath.Abs(inProject); err == nil {
		preferred = append(preferred, project)
	}
	for _, dir := range preferred {
		if canCreate(dir) {
			return dir, nil
		}
	}

	// The name is the same for all of the user's processes, so that they find each other.
	temporary := filepath.Join(os.TempDir(), fmt.Sprint("slipway-", os.Getuid()))
	_ = os.Mkdir(temporary, 0o700) // It may exist already.
	if info, err := os.Lstat(temporary); err == nil && info.IsDir() && isPrivate(info) && isWritable(temporary) {
		return temporary, nil
	}

	return inProject, diag.Diagnostics{{
		Severity: diag.Error, Code: "no_writable_directory", Summary: "Slipway has no directory for its files",
		Detail: "these directories can't be written, or are open to another user: " + strings.Join(append(preferred, temporary), ", "),
		Next:   "Set TMPDIR to a directory that you can write.",
	}}
}

// canCreate reports whether a directory can be written, or could be created.
func canCreate(dir string) bool {
	info, err := os.Stat(dir)
	if err == nil {
		return info.IsDir() && isWritable(dir)
	}

	_, err = os.Lstat(dir) // A broken link is in the way.
	parent := filepath.Dir(dir)
	return err != nil && parent != dir && canCreate(parent)
}
