package localdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/atomicfile"
)

// DefaultName is the default name of the folder.
const DefaultName = ".slipway"

// ignoreAll is the content of the folder's .gitignore.
const ignoreAll = "*\n"

// keepOutOfGit gives the folder a .gitignore that ignores everything, including itself. An existing .gitignore is kept. No .gitignore is
// added if the folder already contains unrelated files when Slipway first opens it, as a project's root does.
func keepOutOfGit(dir string) error {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	entered, err := exists(filepath.Join(dir, lockName))
	if err != nil || entered && filepath.Base(abs) != DefaultName {
		return err
	}
	path := filepath.Join(dir, ignore)
	if has, err := exists(path); err != nil || has {
		return err
	}
	if filepath.Base(abs) != DefaultName {
		if only, err := onlyOurs(dir); err != nil || !only {
			return err
		}
	}
	return atomicfile.Replace(path, []byte(ignoreAll))
}

func exists(path string) (bool, error) {
	_, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// onlyOurs reports whether dir is empty or contains only files that Slipway has created.
func onlyOurs(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return false, err
	}
	certain := len(entries) == 0
	for _, e := range entries {
		switch name := e.Name(); {
		case slices.ContainsFunc([]string{Database, Simulation, Key, lockName}, func(own string) bool { return strings.HasPrefix(name, own) }):
			certain = true
		case strings.HasPrefix(name, "."+ignore):
			// This is the temporary file of atomicfile.Replace, in another process or after a crash.
		case name == Assets, name == Logs, name == Processes, name == Rollouts, strings.HasPrefix(name, ignore):
			// Slipway creates entries with these names, such as "logs", but so might a user. They don't prove that the directory belongs to
			// Slipway.
		default:
			return false, nil
		}
	}
	return certain, nil
}
