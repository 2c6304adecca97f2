package sandbox

import (
	"context"
	"database/sql"
	"fmt"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/store/localdb"
)

// layout has the application ID and the schema version that are stored in the database file to identify it. Files from the first releases
// have the tables, but neither of these values. Version 2 added the `news` table, and version 3 added the `versions` table.
var layout = localdb.Mark{
	Application: 0x536c5362, // These bytes are the ASCII text "SlSb".
	Newest:      3,
	Tables:      []string{"resources", "claims", "identities", "cascades", "requests"},
}

// CheckDatabase returns the error that Open would return for a database that is damaged, or belongs to another program or a newer
// Slipway. It writes nothing.
func CheckDatabase(ctx context.Context, dir string) error {
	if err := layout.Check(ctx, filepath.Join(dir, DatabaseName)); err != nil {
		return fmt.Errorf("opening the sandbox database: %w", err)
	}
	return nil
}

// prepareTables creates missing tables and migrates an older database.
func prepareTables(ctx context.Context, conn *sql.Conn) error {
	_, current, err := layout.Version(ctx, DatabaseName, conn)
	if err != nil || current {
		return err
	}
	early, err := lacksDirectIDs(ctx, conn)
	if err != nil {
		return err
	}
	statements := []string{tables}
	if early {
		statements = []string{
			`ALTER TABLE resources ADD COLUMN direct TEXT NOT NULL DEFAULT ''`,
			`ALTER TABLE resources ADD COLUMN answers TEXT NOT NULL DEFAULT ''`,
			`UPDATE resources SET direct = identifier`, tables,
		}
	}
	for _, s := range statements {
		if _, err := conn.ExecContext(ctx, s); err != nil {
			return err
		}
	}
	return layout.Set(ctx, conn)
}

// lacksDirectIDs reports whether the database is too old to have the `direct` column, which holds each resource's ID in its service's own
// API. The migration fills that column with the Cloud Control identifiers, because existing state files already use those identifiers.
func lacksDirectIDs(ctx context.Context, conn *sql.Conn) (bool, error) {
	var columns, kept int
	const count = `SELECT count(*), count(*) FILTER (WHERE name = 'direct') FROM pragma_table_info('resources')`
	err := conn.QueryRowContext(ctx, count).Scan(&columns, &kept)
	return columns > 0 && kept == 0, err
}
