package sandbox

import (
	"context"
	"database/sql"
	"fmt"
	"time"
)

// Taken has the time at which an operation was requested, and the time at which its outcome became visible.
type Taken struct{ Asked, Done time.Time }

// Taken returns the start and end times of all operations that had a client token, keyed by that token. Custom resources have no client
// token.
func (s *Sandbox) Taken(ctx context.Context) (map[string]Taken, error) {
	rows, err := s.db.read.QueryContext(ctx, `SELECT client_token, started, due FROM requests WHERE client_token IS NOT NULL`)
	if err != nil {
		return nil, fmt.Errorf("reading the operations of the sandbox: %w", err)
	}
	taken := map[string]Taken{}
	err = eachRow(rows, func(rows *sql.Rows) error {
		var token string
		var requested, done int64
		err := rows.Scan(&token, &requested, &done)
		taken[token] = Taken{time.UnixMilli(requested), time.UnixMilli(done)}
		return err
	})
	return taken, err
}
