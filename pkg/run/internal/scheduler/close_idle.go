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

// Idle finishes a deploy that has no operations without taking the stack's lock, provided that none of the stack's files has to be written.
// record is the ETag that the state had before planning. Idle returns the header with its counts and warnings. If ok is false, for any
// reason, the stack is unchanged and the run must continue in the normal way.
func (c Closer) Idle(ctx context.Context, h runlog.Header, req request.Request, file planner.File, record string) (_ runlog.Header, ok bool) {
	ctx = req.Stacks[0].Acting(ctx, h.RunID)
	files := &readOnly{}
	states := c.States.Through(func(objects objectstore.Store) objectstore.Store {
		files.Store = objects
		return files
	})
	c.States, c.Journal.States = states, states
	ws, err := workingstate.Load(ctx, c.States.Of(h.State()))
	if err != nil || ws.StateETag != record || len(ws.Cleanup) > 0 {
		return h, false
	}
	if _, _, err := c.States.Of(h.State()).LoadJournal(ctx); !state.IsNotFound(err) {
		return h, false
	}
	h.Diagnostics = slices.Clone(file.Warnings)
	c.Verdict(&h, file, nil)
	err = c.finishDeploy(ctx, &h, req, file, nil, ws)
	return h, err == nil && !files.writeAttempted.Load()
}

// readOnly is a store that rejects writes and records that one was attempted.
type readOnly struct {
	objectstore.Store
	writeAttempted atomic.Bool
}

var errUnlocked = errors.New("that needs the lock of the stack")

// Put implements objectstore.Store.
func (s *readOnly) Put(ctx context.Context, key string, _ []byte, cond objectstore.Condition) (string, error) {
	return "", s.Delete(ctx, key, cond)
}

// Delete implements objectstore.Store.
func (s *readOnly) Delete(context.Context, string, objectstore.Condition) error {
	s.writeAttempted.Store(true)
	return errUnlocked
}
