package localdb_test

import (
	"bytes"
	"database/sql"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
)

// createDatabase creates a database from SQL statements, closes it, and returns its path.
func createDatabase(t *testing.T, statements ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "slipway.db")
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range statements {
		if _, err := db.Exec(s); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFilesThatAreNotOursStayAsTheyAre(t *testing.T) {
	ours := filepath.Join(t.TempDir(), "slipway.db")
	db := open(t, ours)
	if _, err := db.Exec("INSERT INTO objects VALUES (x'00', '', 0, 0, zeroblob(100000))"); err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(ours)
	if err != nil {
		t.Fatal(err)
	}
	cut := filepath.Join(t.TempDir(), "slipway.db")
	if err := os.WriteFile(cut, whole[:len(whole)/2], 0o600); err != nil {
		t.Fatal(err)
	}
	text := filepath.Join(t.TempDir(), "slipway.db")
	if err := os.WriteFile(text, []byte("notes"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, path, want string
	}{
		{"a text", text, "it is not an SQLite database"},
		{"a database of another program", createDatabase(t, "CREATE TABLE songs (title)"), "it is the database of another program"},
		{"one that has a table of the same name", createDatabase(t, "CREATE TABLE events (title)"), "it is the database of another program"},
		{"one with another application id", createDatabase(t, "PRAGMA application_id = 7"), "it is the database of another program"},
		{"one in WAL mode", createDatabase(t, "PRAGMA journal_mode = WAL", "CREATE TABLE songs (title)"), "it is the database of another program"},
		{"a truncated one of ours", cut, "it ends after "},
		{"one of a newer release", createDatabase(t, "PRAGMA user_version = 99"), "has the newer format version 99"},
	} {
		t.Run(c.name, func(t *testing.T) {
			before, err := os.ReadFile(c.path)
			if err != nil {
				t.Fatal(err)
			}
			db, err := localdb.Open(c.path)
			if err == nil {
				_ = db.Close()
				t.Fatal("it was opened")
			}
			if !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), c.path) || !format.IsRefused(err) {
				t.Errorf("error is %v, want %q", err, c.want)
			}
			var newer *format.NewerError
			if errors.As(err, &newer) != strings.Contains(c.want, "newer") {
				t.Errorf("error is a %T", err)
			}
			after, err := os.ReadFile(c.path)
			if err != nil || !bytes.Equal(before, after) {
				t.Errorf("the file was changed, %v", err)
			}
			if files, err := os.ReadDir(filepath.Dir(c.path)); err != nil || len(files) != 1 {
				t.Errorf("beside it there is now %v, %v", files, err)
			}
		})
	}
}

func TestAFileWithoutAMarkGetsOne(t *testing.T) {
	path := filepath.Join(t.TempDir(), "slipway.db")
	db := open(t, path)
	for _, undo := range []string{"INSERT INTO heads VALUES ('a', 'r', 'n', 'kept')", "PRAGMA application_id = 0"} {
		if _, err := db.Exec(undo); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	db = open(t, path)
	var id int
	var run string
	if err := errors.Join(db.QueryRow("PRAGMA application_id").Scan(&id), db.QueryRow("SELECT run_id FROM heads").Scan(&run)); err != nil {
		t.Fatal(err)
	}
	if id == 0 || run != "kept" {
		t.Errorf("application id %d, run %q", id, run)
	}
}
