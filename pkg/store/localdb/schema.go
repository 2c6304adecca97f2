package localdb

import (
	"context"
	"database/sql"
	"fmt"
)

// schema lists the migrations that lead to the current schema. Never edit a migration that has been released. A database only records how
// many migrations it has had (in user_version), so it would never get the edited one.
var schema = [...]string{
	// Object keys are stored as blobs, so that SQLite sorts them byte by byte, as S3 does.
	`CREATE TABLE objects (
		key      BLOB PRIMARY KEY NOT NULL,
		etag     TEXT NOT NULL,
		size     INTEGER NOT NULL,
		modified INTEGER NOT NULL, -- Unix milliseconds
		body     BLOB NOT NULL
	);
	CREATE TABLE runs (
		run_id  TEXT PRIMARY KEY NOT NULL,
		root    TEXT NOT NULL,
		account TEXT NOT NULL,
		region  TEXT NOT NULL,
		name    TEXT NOT NULL,
		status  TEXT NOT NULL,
		epoch   INTEGER NOT NULL,
		created INTEGER NOT NULL, -- Unix nanoseconds
		version INTEGER NOT NULL,
		body    BLOB NOT NULL
	);
	CREATE INDEX runs_by_created ON runs (created DESC, run_id DESC);
	CREATE INDEX runs_by_root ON runs (root, created DESC);
	CREATE INDEX runs_by_stack ON runs (name, created DESC);
	CREATE TABLE heads (
		account TEXT NOT NULL,
		region  TEXT NOT NULL,
		name    TEXT NOT NULL,
		run_id  TEXT NOT NULL,
		PRIMARY KEY (account, region, name)
	) WITHOUT ROWID;
	CREATE TABLE ops (
		run_id  TEXT NOT NULL,
		op_id   TEXT NOT NULL,
		version INTEGER NOT NULL,
		body    BLOB NOT NULL,
		PRIMARY KEY (run_id, op_id)
	);
	CREATE TABLE events (
		run_id TEXT NOT NULL,
		id     TEXT NOT NULL,
		body   BLOB NOT NULL,
		PRIMARY KEY (run_id, id)
	) WITHOUT ROWID;`,
	`CREATE TABLE executions (
		arn     TEXT PRIMARY KEY NOT NULL,
		machine TEXT NOT NULL,
		name    TEXT NOT NULL,
		status  TEXT NOT NULL,
		holder  TEXT NOT NULL,
		started INTEGER NOT NULL, -- Unix nanoseconds
		body    BLOB NOT NULL,
		UNIQUE (machine, name)
	);
	CREATE INDEX executions_by_started ON executions (started DESC, arn);
	CREATE TABLE histories (
		arn  TEXT NOT NULL,
		id   INTEGER NOT NULL,
		body BLOB NOT NULL,
		PRIMARY KEY (arn, id)
	) WITHOUT ROWID;`,
}

var mark = Mark{
	Application: 0x536c7770, // "Slwp" in ASCII
	Newest:      len(schema),
	Tables:      []string{"objects", "runs", "heads", "ops", "events"},
}

// Check validates a file as Open does, but writes nothing.
func Check(ctx context.Context, path string) error {
	if err := mark.Check(ctx, path); err != nil {
		return fmt.Errorf("opening the local database: %w", err)
	}
	return nil
}

func migrate(ctx context.Context, path string, db *sql.DB) error {
	if _, marked, err := mark.Version(ctx, path, db); err != nil || marked {
		return err
	}
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return fmt.Errorf("updating the schema: %w", err)
	}
	defer func() { _ = tx.Rollback() }()
	// Another process may have migrated the file while this one waited for the lock.
	have, _, err := mark.Version(ctx, path, tx)
	if err != nil {
		return err
	}
	for i := have; i < len(schema); i++ {
		if _, err := tx.ExecContext(ctx, schema[i]); err != nil {
			return fmt.Errorf("updating the schema to version %d: %w", i+1, err)
		}
	}
	if err := mark.Set(ctx, tx); err != nil {
		return err
	}
	return tx.Commit()
}
