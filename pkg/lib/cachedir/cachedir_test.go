//go:build unix

package cachedir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// machine gives the test a home, a working and a temporary directory, and returns the three candidates in them.
func machine(t *testing.T) (cache, project, temporary string) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())

	cache, err := os.UserCacheDir()
	check(t, err)
	project, err = filepath.Abs(".slipway")
	check(t, err)
	return filepath.Join(cache, "slipway"), project, filepath.Join(os.TempDir(), fmt.Sprint("slipway-", os.Getuid()))
}

// block keeps a directory from being created. Root ignores modes, so it gets a file in the way.
func block(t *testing.T, dir string) {
	parent := filepath.Dir(dir)
	check(t, os.MkdirAll(parent, 0o700))
	if os.Getuid() == 0 {
		check(t, os.WriteFile(dir, nil, 0o600))
		return
	}
	check(t, os.Chmod(parent, 0o500))
}

func TestTheFirstWritableDirectoryIsUsed(t *testing.T) {
	for blocked, name := range []string{"the cache directory", "the working directory", "the temporary directory"} {
		t.Run(name, func(t *testing.T) {
			cache, project, temporary := machine(t)
			all := []string{cache, project, temporary}
			for _, dir := range all[:blocked] {
				block(t, dir)
			}

			got, err := Create()
			check(t, err)
			if got != all[blocked] {
				t.Errorf("got %s, want %s", got, all[blocked])
			}
			if later := Path(); later != got {
				t.Errorf("a later process would use %s, want %s", later, got)
			}
			check(t, os.WriteFile(filepath.Join(got, "file"), nil, 0o600))
		})
	}
}

func TestOnlyCreateChangesTheWorkingDirectory(t *testing.T) {
	_, project, _ := machine(t)
	t.Setenv("HOME", "")

	if _, err := os.Stat(Path()); err == nil {
		t.Error("Path has created the directory")
	}
	_, err := Create()
	check(t, err)
	if ignored, err := os.ReadFile(filepath.Join(project, ".gitignore")); string(ignored) != "*\n" {
		t.Errorf("the .gitignore has %q (%v), want it to ignore everything", ignored, err)
	}
}

func TestATemporaryDirectoryThatIsNotPrivateIsNotUsed(t *testing.T) {
	for name, prepare := range map[string]func(t *testing.T, dir string){
		"a link": func(t *testing.T, dir string) { check(t, os.Symlink(t.TempDir(), dir)) },
		"open to all": func(t *testing.T, dir string) {
			check(t, os.Mkdir(dir, 0o700))
			check(t, os.Chmod(dir, 0o777))
		},
	} {
		t.Run(name, func(t *testing.T) {
			cache, project, temporary := machine(t)
			block(t, cache)
			block(t, project)
			prepare(t, temporary)

			if got := Path(); got == temporary {
				t.Errorf("Path returns %s", got)
			}
			_, err := Create()
			if list := diag.From(err); len(list) != 1 || !strings.Contains(list[0].Next, "TMPDIR") {
				t.Errorf("got %v, want an error that advises TMPDIR", err)
			}
		})
	}
}
