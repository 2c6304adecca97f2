package localdir

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

func TestTheFolderStaysOutOfGit(t *testing.T) {
	cases := []struct {
		name  string
		dir   string
		files []string
		want  string // the content of .gitignore after Open; "" if there is no such file
	}{
		{name: "a new folder", dir: "new", want: "*\n"},
		{name: "a folder of an earlier release", dir: "old", files: []string{"slipway.db", "slipway.db-wal", "sandbox.db", "assets/b/k"}, want: "*\n"},
		{name: "a crash has left a temporary file", dir: "crashed", files: []string{"..gitignore.123", "slipway.db"}, want: "*\n"},
		{name: "the user's own file stays", dir: "own", files: []string{"slipway.db", ".gitignore"}, want: "content"},
		{name: "a project's root is not hidden from Git", dir: "root", files: []string{"slipway.db", "cdk.json"}},
		{name: "a folder of somebody's assets is not hidden", dir: "site", files: []string{"assets/logo.svg"}},
		{name: "the default folder is Slipway's whatever lies in it", dir: ".slipway", files: []string{"slipway.db", "notes.txt"}, want: "*\n"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), c.dir)
			write(t, dir, c.files...)
			for range 2 {
				open(t, dir)()
				got, err := os.ReadFile(filepath.Join(dir, ".gitignore"))
				if string(got) != c.want || (err == nil) != (c.want != "") {
					t.Fatalf(".gitignore = %q, %v, want %q", got, err, c.want)
				}
			}
		})
	}
}

// write creates the named files under dir. Each file contains the text "content".
func write(t *testing.T, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		testfiles.Write(t, dir, name, "content")
	}
}

// open opens the folder and returns a function that closes it.
func open(t *testing.T, dir string) func() {
	t.Helper()
	f, err := Open(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	}
}
