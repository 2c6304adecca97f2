package localdb

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestThePausesWhileTheDatabaseIsBusy(t *testing.T) {
	busy := errBusy(t)
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var attempts []time.Duration
		err := Retry(t.Context(), func() error {
			attempts = append(attempts, time.Since(began))
			return busy
		})
		if got, want := fmt.Sprint(attempts[:10], len(attempts)), "[0s 1ms 3ms 7ms 15ms 31ms 63ms 127ms 227ms 327ms] 307"; got != want || !IsBusy(err) {
			t.Errorf("the attempts are %s and end with %v, want %s", got, err, want)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if got, want := fmt.Sprint(Retry(ctx, func() error { return busy })), "context canceled\n"+busy.Error(); got != want {
			t.Errorf("the cancelled loop ends with %q, want %q", got, want)
		}
	})
}

// errBusy returns the error of a write to a database that another connection has locked.
func errBusy(t *testing.T) (err error) {
	path := filepath.Join(t.TempDir(), "busy.db")
	for range 2 {
		db, openErr := sql.Open("sqlite", path)
		if openErr != nil {
			t.Fatal(openErr)
		}
		t.Cleanup(func() { _ = db.Close() })
		_, err = db.ExecContext(t.Context(), "BEGIN EXCLUSIVE")
	}
	return err
}

func TestThePausesWhileAFileLooksDamaged(t *testing.T) {
	path := filepath.Join(t.TempDir(), "damaged.db")
	if err := os.WriteFile(path, []byte("not a database"), 0o600); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		err := Mark{}.Check(t.Context(), path)
		if took, want := time.Since(began), (1+4+16+64)*time.Millisecond; took != want || !isDamaged(err) {
			t.Errorf("the check ends with %v after %s, want damage after %s", err, took, want)
		}
	})
}
