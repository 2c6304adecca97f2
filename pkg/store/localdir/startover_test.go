package localdir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

var everything = []string{
	"slipway.db", "slipway.db-wal", "slipway.db-shm", "sandbox.db", "sandbox.db-wal", "vault.key", "assets/bucket/key", "logs/run.log",
}

// left returns the files under dir that the helper function "write" created and that still exist.
func left(t *testing.T, dir string) []string {
	t.Helper()
	var names []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		if body, err := os.ReadFile(path); err != nil || string(body) != "content" {
			return err
		}
		name, err := filepath.Rel(dir, path)
		names = append(names, filepath.ToSlash(name))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func TestStartOverKeepsUnrelatedFiles(t *testing.T) {
	for _, c := range []struct {
		name        string
		files, want []string
	}{
		{"a folder of its own", everything, nil},
		{"a folder with other files", append([]string{"cdk.json"}, everything...), []string{"assets/bucket/key", "cdk.json", "logs/run.log"}},
		{"a folder of somebody's assets", []string{"assets/logo.svg"}, []string{"assets/logo.svg"}},
		{"nothing there", nil, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			write(t, dir, c.files...)
			open(t, dir)()
			if err := StartOver(t.Context(), dir); err != nil {
				t.Fatal(err)
			}
			if got := left(t, dir); !slices.Equal(got, c.want) {
				t.Errorf("left: %v, want %v", got, c.want)
			}
		})
	}
}

func TestOpenCompletesAnInterruptedStartOver(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, everything...)
	open(t, dir)()
	if err := os.Rename(filepath.Join(dir, Database), filepath.Join(dir, discarded)); err != nil {
		t.Fatal(err)
	}
	defer open(t, dir)()
	defer open(t, dir)()
	if got := left(t, dir); len(got) > 0 {
		t.Errorf("left: %v", got)
	}
}

func TestAFolderInUseIsNotStartedOver(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, everything...)
	done := open(t, dir)
	var refused diag.Diagnostics
	if err := startOver(t.Context(), dir, 20*time.Millisecond); !errors.As(err, &refused) || !strings.Contains(err.Error(), dir) || refused[0].Next == "" {
		t.Errorf("StartOver = %v, want a refusal that names the folder and says what to do", err)
	}
	if got := left(t, dir); len(got) != len(everything) {
		t.Errorf("left: %v", got)
	}
	done()
	if err := StartOver(t.Context(), dir); err != nil {
		t.Errorf("after that: %v", err)
	}
}
