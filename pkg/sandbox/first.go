package sandbox

import (
	"context"
	"database/sql"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/store/localdb"
)

// connectAndPrepare returns a connection after creating any missing tables. Switching a new file to WAL needs an exclusive lock, and SQLite does
// not wait for that lock. If several processes open a new file at once, all but one fail, so the function retries.
func connectAndPrepare(ctx context.Context, db *sql.DB) (*sql.Conn, error) {
	var conn *sql.Conn
	err := localdb.Retry(ctx, func() (err error) {
		if conn, err = db.Conn(ctx); err != nil {
			return err
		}
		// Take the write lock first, so that two processes can't create the tables concurrently.
		if _, err = conn.ExecContext(ctx, "BEGIN IMMEDIATE"); err == nil {
			if err = prepareTables(ctx, conn); err == nil {
				_, err = conn.ExecContext(ctx, "COMMIT")
			}
			if err != nil {
				_, _ = conn.ExecContext(ctx, "ROLLBACK") // the error may already have ended the transaction
			}
		}
		if err != nil {
			return errors.Join(err, conn.Close())
		}
		return nil
	})
	return conn, err
}
