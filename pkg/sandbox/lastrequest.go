package sandbox

import (
	"context"
	"database/sql"
	"fmt"
	"time"
)

// LastRequest returns the time of the last write request, or the zero time if there was none. The time comes from the clock of the process
// that made the request. Another process that uses the sandbox can't see that write until its own clock has reached this time.
func (s *Sandbox) LastRequest(ctx context.Context) (time.Time, error) {
	var last sql.NullInt64
	err := s.db.read.QueryRowContext(ctx, `SELECT max(t) FROM (
		SELECT max(started) AS t FROM requests UNION ALL SELECT max(started) FROM responses)`).Scan(&last)
	if err != nil {
		return time.Time{}, fmt.Errorf("reading the last request to the sandbox: %w", err)
	}
	if !last.Valid {
		return time.Time{}, nil
	}
	return time.UnixMilli(last.Int64), nil
}
