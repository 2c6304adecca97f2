package localdir

import (
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

func TestAFailureToWriteSaysWhatToDo(t *testing.T) {
	dir := t.TempDir()
	inside := filepath.Join(dir, "assets", "b", "k")
	outside := filepath.Join(t.TempDir(), "log.json")
	at := func(path string, err error) error {
		return fmt.Errorf("writing: %w", &fs.PathError{Op: "write", Path: path, Err: err})
	}
	cases := []struct {
		name string
		err  error
		want string // a substring of the summary; "" if the error must be returned unchanged
	}{
		{"a full disk", at(inside, noRoom()[0]), "no space is left"},
		{"a quota", at(inside, noRoom()[1]), "no space is left"},
		{"a link on a full disk", &os.LinkError{Op: "link", Old: inside, New: inside, Err: noRoom()[0]}, "no space is left"},
		{"a full database", fullDatabase(t), "no space is left"},
		{"a disk that is read-only", at(inside, syscall.EROFS), "read-only"},
		{"a folder of somebody else", at(inside, fs.ErrPermission), "read-only"},
		{"a parent of somebody else", at(filepath.Dir(dir), fs.ErrPermission), "read-only"},
		{"a full disk elsewhere", at(outside, noRoom()[0]), ""},
		{"something else that is forbidden", fmt.Errorf("connecting: %w", syscall.EPERM), ""},
		{"something else", at(inside, fs.ErrNotExist), ""},
		{"nothing", nil, ""},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			got := Explain(dir, c.err)
			if c.want == "" {
				if !errors.Is(got, c.err) || got != nil && got.Error() != c.err.Error() {
					t.Fatalf("Explain = %v, want the error as it was", got)
				}
				return
			}
			d := diag.From(fmt.Errorf("deploying: %w", got))[0]
			if !strings.Contains(d.Summary, c.want) || !strings.Contains(d.Summary, dir) || !strings.Contains(d.Detail, c.err.Error()) || !strings.Contains(d.Next, "--local-dir") {
				t.Errorf("told as %+v", d)
			}
			if !errors.Is(got, c.err) {
				t.Error("the cause is lost")
			}
			if again := Explain(dir, got); again.Error() != got.Error() {
				t.Errorf("explained twice: %v", again)
			}
		})
	}
}

// fullDatabase returns SQLite's error for a database that can't grow.
func fullDatabase(t *testing.T) error {
	t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(t.TempDir(), "small.db")+"?_pragma=max_page_count(2)")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close() //nolint:errcheck // the database is discarded, so a Close error does not matter
	_, err = db.Exec("CREATE TABLE t (body BLOB); INSERT INTO t VALUES (zeroblob(1000000))")
	if err == nil {
		t.Fatal("the database has grown beyond its limit")
	}
	return err
}
