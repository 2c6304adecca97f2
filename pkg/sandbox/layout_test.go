package sandbox

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	cctypes "github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// run executes statements on the database of a directory and closes it.
func run(t *testing.T, dir string, statements ...string) {
	t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(dir, DatabaseName))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range statements {
		if _, err := db.ExecContext(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestAForeignDatabaseIsRejectedAndLeftUnchanged(t *testing.T) {
	for _, c := range []struct{ name, statement, want string }{
		{"of another program", "CREATE TABLE resources (id INTEGER, born INTEGER)", "the database of another program"},
		{"of a newer release", "PRAGMA user_version = 4", "has the newer format version 4, and this Slipway reads up to 3"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			run(t, dir, c.statement)
			before, err := os.ReadFile(filepath.Join(dir, DatabaseName))
			if err != nil {
				t.Fatal(err)
			}
			s, err := Open(t.Context(), dir, Options{})
			if err == nil {
				t.Fatal("it was opened", s.Close())
			}
			if !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), DatabaseName) || !format.IsRefused(err) {
				t.Errorf("error is %v, want %q", err, c.want)
			}
			after, err := os.ReadFile(filepath.Join(dir, DatabaseName))
			if err != nil || !bytes.Equal(before, after) {
				t.Errorf("it was changed, %v", err)
			}
		})
	}
}

func TestADatabaseWithoutAVersionGetsOne(t *testing.T) {
	dir := t.TempDir()
	run(t, dir, tables, "INSERT INTO sequences VALUES ('kept', 7)")
	s, err := Open(t.Context(), dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	var version, application, kept int
	read := func(query string, into *int) error {
		return s.db.read.QueryRowContext(context.Background(), query).Scan(into)
	}
	if err := errors.Join(read("PRAGMA user_version", &version), read("PRAGMA application_id", &application),
		read("SELECT last FROM sequences WHERE name = 'kept'", &kept), s.Close()); err != nil {
		t.Fatal(err)
	}
	if version != layout.Newest || application != int(layout.Application) || kept != 7 {
		t.Errorf("version %d, application %d, kept %d", version, application, kept)
	}
}

func TestAVersion2DatabaseIsMigrated(t *testing.T) {
	dir := t.TempDir()
	b := openHarness(t, dir, Options{})
	b.mustCreate("AWS::SSM::Parameter", `{"Name":"/p","Type":"String","Value":"one"}`)
	if err := b.s.Close(); err != nil {
		t.Fatal(err)
	}
	run(t, dir, "DROP TABLE versions", "PRAGMA user_version = 2")
	b = openHarness(t, dir, Options{Seed: 2})
	if e, err := b.update("AWS::SSM::Parameter", "/p", `[{"op":"add","path":"/Value","value":"two"}]`); err != nil || e.OperationStatus != cctypes.OperationStatusSuccess {
		t.Fatalf("got %+v, %v, want a successful update", e, err)
	}
	for version, want := range map[string]string{"": "two", "1": "one", "2": "two"} {
		if got, err := b.s.ParameterValue(t.Context(), Caller{Account: DefaultAccount, Region: DefaultRegion}, "/p", version); err != nil || got != want {
			t.Errorf("version %q is %q, %v", version, got, err)
		}
	}
}

func TestAVersion1DatabaseIsMigrated(t *testing.T) {
	dir := t.TempDir()
	run(t, dir, tables, "DROP TABLE news", fmt.Sprintf("PRAGMA application_id = %d", layout.Application), "PRAGMA user_version = 1")
	b := openHarness(t, dir, Options{Eventual: true})
	b.mustCreate("AWS::IAM::User", `{"UserName":"u"}`)
	var name string
	if err := b.s.db.read.QueryRowContext(t.Context(), "SELECT name FROM news").Scan(&name); err != nil || name != "u" {
		t.Errorf("the news is of %q, %v", name, err)
	}
}
