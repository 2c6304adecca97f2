package local

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/mode/inprocess"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
)

// executions stores the executions of the local state machines in the local database, without their histories.
type executions struct{ db *sql.DB }

var _ asl.Store = (*executions)(nil)

// transact runs fn in a transaction, and retries while another process has locked the file.
func (s *executions) transact(ctx context.Context, fn func(*sql.Tx) error) error {
	return localdb.Retry(ctx, func() error {
		tx, err := s.db.BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		if err := fn(tx); err != nil {
			return errors.Join(err, tx.Rollback())
		}
		return tx.Commit()
	})
}

// Create implements asl.Store.
func (s *executions) Create(ctx context.Context, e asl.Execution, _ []asl.Event) (existing asl.Execution, created bool, err error) {
	err = s.transact(ctx, func(tx *sql.Tx) error {
		old, err := scanExecution(tx.QueryRowContext(ctx, `SELECT body FROM executions WHERE machine = ? AND name = ?`, e.Machine, e.Name))
		if err == nil {
			existing = old
			created = false
			return nil
		}
		if !errors.Is(err, sql.ErrNoRows) {
			return err
		}
		body, err := inprocess.EncodeExecution(e, "")
		if err != nil {
			return err
		}
		existing = e
		created = true
		_, err = tx.ExecContext(ctx, `INSERT INTO executions (arn, machine, name, status, holder, started, body) VALUES (?, ?, ?, ?, ?, ?, ?)`,
			e.ARN, e.Machine, e.Name, e.Status, e.Holder, e.StartedAt.UnixNano(), body)
		return err
	})
	if err != nil {
		return asl.Execution{}, false, fmt.Errorf("creating execution %s: %w", e.ARN, err)
	}
	return existing, created, nil
}

// Finish implements asl.Store.
func (s *executions) Finish(ctx context.Context, arn string, o asl.Outcome, _ []asl.Event) (asl.Execution, error) {
	var e asl.Execution
	err := s.transact(ctx, func(tx *sql.Tx) (err error) {
		e, err = scanExecution(tx.QueryRowContext(ctx, `SELECT body FROM executions WHERE arn = ?`, arn))
		switch {
		case errors.Is(err, sql.ErrNoRows):
			return asl.ErrNotFound
		case err != nil:
			return err
		case e.Status != asl.StatusRunning:
			return asl.ErrNotRunning
		}
		e.Status = o.Status
		e.Output = o.Output
		e.Error = o.Error
		e.Cause = o.Cause
		e.StoppedAt = o.StoppedAt
		body, err := inprocess.EncodeExecution(e, "")
		if err != nil {
			return err
		}
		_, err = tx.ExecContext(ctx, `UPDATE executions SET status = ?, body = ? WHERE arn = ?`, e.Status, body, arn)
		return err
	})
	if err != nil {
		if !errors.Is(err, asl.ErrNotRunning) {
			e = asl.Execution{}
		}
		return e, fmt.Errorf("finishing execution %s: %w", arn, err)
	}
	return e, nil
}

// Get implements asl.Store.
func (s *executions) Get(ctx context.Context, arn string) (asl.Execution, error) {
	var e asl.Execution
	err := localdb.Retry(ctx, func() (err error) {
		e, err = scanExecution(s.db.QueryRowContext(ctx, `SELECT body FROM executions WHERE arn = ?`, arn))
		return err
	})
	if errors.Is(err, sql.ErrNoRows) {
		err = asl.ErrNotFound
	}
	if err != nil {
		return asl.Execution{}, fmt.Errorf("execution %s: %w", arn, err)
	}
	return e, nil
}

// AppendHistory implements asl.Store.
func (*executions) AppendHistory(context.Context, string, []asl.Event) error { return nil }

// History implements asl.Store.
func (*executions) History(context.Context, string, int64) ([]asl.Event, error) { return nil, nil }

// List implements asl.Store.
func (s *executions) List(ctx context.Context, q asl.Query) ([]asl.Execution, error) {
	var list []asl.Execution
	err := localdb.Retry(ctx, func() error {
		list = []asl.Execution{}
		rows, err := s.db.QueryContext(ctx, `SELECT body FROM executions
			WHERE (?1 = '' OR machine = ?1) AND (?2 = '' OR status = ?2) AND (?3 = '' OR holder = ?3)
			ORDER BY started DESC, arn`, q.Machine, string(q.Status), q.Holder)
		if err != nil {
			return err
		}
		defer rows.Close() //nolint:errcheck // rows.Err returns the error
		for rows.Next() {
			e, err := scanExecution(rows)
			if err != nil {
				return err
			}
			list = append(list, e)
		}
		return rows.Err()
	})
	if err != nil {
		return nil, fmt.Errorf("listing executions: %w", err)
	}
	return list, nil
}

func scanExecution(row interface{ Scan(into ...any) error }) (asl.Execution, error) {
	var body []byte
	if err := row.Scan(&body); err != nil {
		return asl.Execution{}, err
	}
	e, _, err := inprocess.DecodeExecution("the stored execution", body)
	return e, err
}
