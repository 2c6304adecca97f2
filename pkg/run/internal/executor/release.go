package executor

import (
	"cmp"
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// A wave ends when all of its operations have returned. Where one process has planned it and carries it out, those that only wait for AWS
// return once another one has ended that lets something begin; the next wave goes on with them.

// awaited is what the operations in flight of a run may let begin.
type awaited struct {
	// groups are the operations that something waits for, each without those that have ended.
	groups []map[string]bool
	// released is closed when those who wait are to return; told once that is certain.
	released chan struct{}
	told     bool
	// wave is how long it has taken to decide on the wave.
	wave time.Duration
}

// Await notes what may begin when operations of a wave have ended: a group is the operations that one thing waits for. No groups: nothing.
// decided is how long it has taken to decide on the wave.
func (a *AtWork) Await(runID string, groups [][]string, decided time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.awaited == nil {
		a.awaited = map[string]*awaited{}
	}
	delete(a.awaited, runID)
	if len(groups) == 0 {
		return
	}
	w := &awaited{released: make(chan struct{}), wave: decided}
	for _, g := range groups {
		ids := make(map[string]bool, len(g))
		for _, id := range g {
			ids[id] = true
		}
		w.groups = append(w.groups, ids)
	}
	a.awaited[runID] = w
}

// released is closed when operations of the run that only wait are to return; nil is never.
func (a *AtWork) released(runID string) <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	if w := a.awaited[runID]; w != nil {
		return w.released
	}
	return nil
}

// released is closed when an operation that only waits is to return. That is never during recovery, because no other wave follows.
func (w Executor) released(o Order) <-chan struct{} {
	if o.In == runlog.StatusSettling {
		return nil
	}
	return cmp.Or(o.released, w.AtWork.released(o.RunID))
}

// ended takes an operation out of the groups. When that lets something begin, for the first time in the wave, it returns the channel to
// close, and in how long.
func (a *AtWork) ended(runID, opID string) (release chan struct{}, in time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w := a.awaited[runID]
	if w == nil || w.told {
		return nil, 0
	}
	free := false
	for _, g := range w.groups {
		if g[opID] {
			delete(g, opID)
			free = free || len(g) == 0
		}
	}
	if !free {
		return nil, 0
	}
	w.told = true
	in = w.wave
	for key := range a.ops {
		if key[0] == runID {
			in += moment
		}
	}
	return w.released, in
}

// moment is how long each operation that is still at work is given to end as well, beside the time that it takes to decide on another
// wave: that time is lost, and a wave costs two state transitions for each. It is worth that where few hold back the rest for long.
const moment = 50 * time.Millisecond

// release tells of an operation that has ended.
func (w Executor) release(runID string, op runlog.Op) {
	if retry.Due(op) {
		return // another attempt follows
	}
	released, in := w.AtWork.ended(runID, op.OpID)
	if released == nil {
		return
	}
	go func() {
		_ = w.Clock.Sleep(context.Background(), in)
		close(released)
	}()
}

// rest waits, but no longer than until the wave is to end: then the operation is left to the next one. An operation that has
// nothing to wait for is never left.
func (w Executor) rest(ctx context.Context, released <-chan struct{}, pause time.Duration) (left bool, err error) {
	if pause <= 0 {
		return false, ctx.Err()
	}
	resting, leave := context.WithCancel(ctx)
	defer leave()
	if released != nil {
		go func() {
			select {
			case <-released:
				leave()
			case <-resting.Done():
			}
		}()
	}
	err = w.Clock.Sleep(resting, pause)
	if err != nil && ctx.Err() == nil {
		return true, nil
	}
	return false, err
}
