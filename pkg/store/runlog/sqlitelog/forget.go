package sqlitelog

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ForgetEvents implements runlog.Store.
func (s *Store) ForgetEvents(ctx context.Context, runID string) error {
	if _, err := s.db.ExecContext(ctx, "DELETE FROM events WHERE run_id = ? AND id != ?", runID, runlog.EndID()); err != nil {
		return fmt.Errorf("deleting the events of run %s: %w", runID, err)
	}
	return nil
}

// Forget implements runlog.Store. It also deletes the run's state machine executions, which are stored in the same database. Their
// names end with the run ID.
func (s *Store) Forget(ctx context.Context, h runlog.Header) error {
	const executions = "FROM executions WHERE name LIKE '%-' || ?"
	for _, query := range []string{
		"DELETE FROM histories WHERE arn IN (SELECT arn " + executions + ")", "DELETE " + executions,
		"DELETE FROM events WHERE run_id = ?", "DELETE FROM ops WHERE run_id = ?", "DELETE FROM runs WHERE run_id = ?",
	} {
		if _, err := s.db.ExecContext(ctx, query, h.RunID); err != nil {
			return fmt.Errorf("deleting run %s: %w", h.RunID, err)
		}
	}
	return nil
}
