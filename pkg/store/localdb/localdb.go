// Package localdb opens the SQLite file in which --local stores objects and the run log. It defines the schema and lets several processes
// share the file. Packages objectstore/local and runlog/local use the tables.
package localdb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// BusyTimeout is how long one statement waits for another process's write before it fails with SQLITE_BUSY.
const BusyTimeout = 30 * time.Second

// Open opens the database at path and brings its schema up to date. A missing file is created with mode 0600, and missing parent
// directories with 0700. A file written by a newer Slipway or by another program is rejected and left unchanged.
//
// The file is in WAL mode with synchronous=NORMAL. Killing the process loses no data, and a power failure loses at most the last commits.
// The file stays consistent in both cases. Transactions use BEGIN IMMEDIATE, so a transaction that reads and then writes can't fail
// halfway because its snapshot is stale (https://www.sqlite.org/lang_transaction.html).
//
// The returned pool has one connection, so a caller must close its rows or transaction before running another statement. SQLite allows
// only one writer anyway. With a single connection, callers queue fairly, whereas SQLite's busy handler would sleep and poll.
func Open(path string) (*sql.DB, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return nil, fmt.Errorf("opening local database %s: %w", path, err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*BusyTimeout)
	defer cancel()
	if err := Check(ctx, path); err != nil {
		return nil, err
	}
	if err := Private(abs); err != nil {
		return nil, fmt.Errorf("opening local database %s: %w", path, err)
	}
	db, err := sql.Open("sqlite", dsn(abs))
	if err != nil {
		return nil, fmt.Errorf("opening local database %s: %w", path, err)
	}
	db.SetMaxOpenConns(1)
	db.SetConnMaxIdleTime(0)
	// Retry, because switching a new file to WAL mode needs an exclusive lock. SQLite does not wait for that lock (it skips the busy
	// handler), and fails at once if another process is using the file.
	if err := Retry(ctx, func() error { return migrate(ctx, path, db) }); err != nil {
		_ = db.Close()
		return nil, fmt.Errorf("opening local database %s: %w", path, err)
	}
	return db, nil
}

func dsn(abs string) string {
	q := url.Values{}
	q.Add("_pragma", fmt.Sprintf("busy_timeout(%d)", BusyTimeout.Milliseconds()))
	q.Add("_pragma", "journal_mode(WAL)")
	q.Add("_pragma", "synchronous(NORMAL)")
	q.Add("_pragma", "foreign_keys(ON)")
	q.Set("_txlock", "immediate")
	return fileURL(abs, q)
}

func fileURL(abs string, q url.Values) string { return FileURL(abs) + "?" + q.Encode() }

// IsBusy reports whether err is SQLite's "another connection holds the lock": the statement had no effect and may be retried.
func IsBusy(err error) bool { return hasCode(err, sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED) }

func isCorrupt(err error) bool { return hasCode(err, sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB) }

func hasCode(err error, primary ...int) bool {
	var e *sqlite.Error
	return errors.As(err, &e) && slices.Contains(primary, e.Code()&0xff)
}

// Retry calls f again while the database is busy, until ctx ends or BusyTimeout has passed, and returns the last error. f must be safe to
// retry as a whole, such as one statement or one transaction.
func Retry(ctx context.Context, f func() error) error {
	deadline := time.Now().Add(BusyTimeout)
	retries := backoff.Policy{
		First: time.Millisecond, Max: 100 * time.Millisecond,
		Interrupted: func(last, cause error) error { return errors.Join(cause, last) },
	}
	return retries.Retry(ctx, clock.Real{}, func(err error) bool { return IsBusy(err) && !time.Now().After(deadline) }, f)
}

// Exec runs a statement and returns the number of changed rows. It retries while another process has locked the file.
func Exec(ctx context.Context, stmt *sql.Stmt, args ...any) (int64, error) {
	var n int64
	err := Retry(ctx, func() error {
		res, err := stmt.ExecContext(ctx, args...)
		if err != nil {
			return err
		}
		n, err = res.RowsAffected()
		return err
	})
	return n, err
}

// Private creates a database file with mode 0600, and its parent directories with 0700, before SQLite opens it. An existing file keeps its
// mode. SQLite gives its -wal and -shm files the mode of the main file.
func Private(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	return f.Close()
}
