package localdb

import (
	"context"
	"database/sql"
	"sync"
)

// Group combines concurrent writes into one transaction (group commit), because a commit costs more than most writes. A write is never
// delayed in the hope that others will join it. Create one with NewGroup. It is safe for concurrent use.
type Group struct {
	db      *sql.DB
	mu      sync.Mutex
	waiting []*write
	working bool
}

// NewGroup returns a Group, which combines concurrent writes into one transaction. db must have been opened with Open.
func NewGroup(db *sql.DB) *Group { return &Group{db: db} }

// maxBatch is the maximum number of writes in one transaction.
const maxBatch = 64

// write is one call of Exec: a statement, its argument lists, and the result.
type write struct {
	stmt *sql.Stmt
	args [][]any
	rows int64
	err  error
	done chan struct{}
}

// Exec atomically runs a statement once for each argument list, and returns the number of changed rows. If ctx is cancelled first, the
// changes may still be committed.
func (g *Group) Exec(ctx context.Context, stmt *sql.Stmt, args ...[]any) (int64, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	w := &write{stmt: stmt, args: args, done: make(chan struct{})}
	g.mu.Lock()
	g.waiting = append(g.waiting, w)
	lead := !g.working
	g.working = true
	g.mu.Unlock()
	if lead {
		go g.work()
	}
	select {
	case <-w.done:
		return w.rows, w.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

func (g *Group) work() {
	for {
		g.mu.Lock()
		batch := g.waiting[:min(len(g.waiting), maxBatch)]
		g.waiting = g.waiting[len(batch):]
		g.working = len(batch) > 0
		g.mu.Unlock()
		if len(batch) == 0 {
			return
		}
		if err := g.transact(batch); err != nil && len(batch) > 1 {
			// The combined transaction has failed. Retry each write on its own, so that each caller gets only its own error.
			for _, w := range batch {
				w.err = g.transact([]*write{w})
			}
		} else {
			for _, w := range batch {
				w.err = err
			}
		}
		for _, w := range batch {
			close(w.done)
		}
	}
}

func (g *Group) transact(batch []*write) error {
	ctx := context.Background()
	// A single statement is atomic, so it needs no explicit transaction.
	if w := batch[0]; len(batch) == 1 && len(w.args) == 1 {
		var err error
		w.rows, err = Exec(ctx, w.stmt, w.args[0]...)
		return err
	}
	return Retry(ctx, func() error {
		tx, err := g.db.BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		defer func() { _ = tx.Rollback() }()
		for _, w := range batch {
			if err := w.exec(ctx, tx); err != nil {
				return err
			}
		}
		return tx.Commit()
	})
}

func (w *write) exec(ctx context.Context, tx *sql.Tx) error {
	w.rows = 0
	stmt := tx.StmtContext(ctx, w.stmt)
	for _, args := range w.args {
		res, err := stmt.ExecContext(ctx, args...)
		if err != nil {
			return err
		}
		n, err := res.RowsAffected()
		if err != nil {
			return err
		}
		w.rows += n
	}
	return nil
}
