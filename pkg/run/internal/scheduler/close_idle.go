package scheduler

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Idle finishes a deploy without operations, and without the stack's lock, if that writes none of the stack's files. record is the ETag
// that the record had before it was planned. It returns the header with counts and warnings. Where ok is false, for whatever reason,
// nothing was done, and the run goes the way of all others.
func (c Closer) Idle(ctx context.Context, h runlog.Header, req request.Request, file planner.File, record string) (_ runlog.Header, ok bool) {
	ctx = req.Stacks[0].Acting(ctx, h.RunID)
	files := &readOnly{}
	states := c.States.Through(func(objects objectstore.Store) objectstore.Store {
		files.Store = objects
		return files
	})
	c.States, c.Journal.States = states, states
	l, err := workingstate.Load(ctx, c.States.Of(h.State()))
	if err != nil || l.StateETag != record || len(l.Cleanup) > 0 {
		return h, false
	}
	if _, _, err := c.States.Of(h.State()).LoadJournal(ctx); !state.IsNotFound(err) {
		return h, false
	}
	h.Diagnostics = slices.Clone(file.Warnings)
	c.Verdict(&h, file, nil)
	err = c.finishDeploy(ctx, &h, req, file, nil, l)
	return h, err == nil && !files.asked.Load()
}

// readOnly is a store that refuses to write, and notes that it was asked to.
type readOnly struct {
	objectstore.Store
	asked atomic.Bool
}

var errUnlocked = errors.New("that needs the lock of the stack")

// Put implements objectstore.Store.
func (s *readOnly) Put(ctx context.Context, key string, _ []byte, cond objectstore.Condition) (string, error) {
	return "", s.Delete(ctx, key, cond)
}

// Delete implements objectstore.Store.
func (s *readOnly) Delete(context.Context, string, objectstore.Condition) error {
	s.asked.Store(true)
	return errUnlocked
}
