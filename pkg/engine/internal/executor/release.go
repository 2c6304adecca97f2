package executor

import (
	"cmp"
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A wave ends when all of its operations have returned, so a slow operation would delay the dependents of a fast one. To avoid that, the
// operations that are only waiting for AWS return early once another operation has unblocked a dependent, and the next wave resumes them.
// This file does that for a wave that one process schedules and executes.

// awaited has the conditions for ending the current wave of a run early.
type awaited struct {
	// groups has, for each waiting operation, its dependencies that have not ended yet.
	groups []map[string]bool
	// released is closed when the operations that are only waiting should return. releasing is true once that has been scheduled.
	released  chan struct{}
	releasing bool
	// wave is how long it took to schedule the wave.
	wave time.Duration
}

// Await sets the conditions for ending a run's current wave early. Each group has the operations that one waiting operation depends on.
// If groups is nil, the wave does not end early. decided is how long it took to schedule the wave.
func (a *AtWork) Await(runID string, groups [][]string, decided time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.awaited == nil {
		a.awaited = map[string]*awaited{}
	}
	delete(a.awaited, runID)
	if groups == nil {
		return
	}
	w := &awaited{released: make(chan struct{}), wave: decided}
	for _, g := range groups {
		w.groups = append(w.groups, collections.Set(g))
	}
	a.awaited[runID] = w
}

// released returns the channel that is closed when the run's waiting operations should return, or nil if the wave does not end early.
func (a *AtWork) released(runID string) <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	if w := a.awaited[runID]; w != nil {
		return w.released
	}
	return nil
}

// released returns the channel that is closed when a waiting operation should return. It is nil during recovery, where no wave follows.
func (e Executor) released(o Invocation) <-chan struct{} {
	if o.RunStatus == runlog.StatusSettling {
		return nil
	}
	return cmp.Or(o.released, e.AtWork.released(o.RunID))
}

// ended removes an operation from the groups. The first time in a wave that this empties a group, it returns the channel to close and the
// delay before closing it.
func (a *AtWork) ended(runID, opID string) (release chan struct{}, in time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w := a.awaited[runID]
	if w == nil || w.releasing {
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
	return a.beginRelease(runID, w)
}

// end is ended for a wave that has to end whatever its groups say.
func (a *AtWork) end(runID string) (release chan struct{}, in time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if w := a.awaited[runID]; w != nil && !w.releasing {
		return a.beginRelease(runID, w)
	}
	return nil, 0
}

// ending reports whether the run's current wave is about to end early.
func (a *AtWork) ending(runID string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.awaited[runID] != nil && a.awaited[runID].releasing
}

// beginRelease marks a wave as ending. The caller holds a.mu.
func (a *AtWork) beginRelease(runID string, w *awaited) (release chan struct{}, in time.Duration) {
	w.releasing = true
	in = w.wave
	for key := range a.ops {
		if key[0] == runID {
			in += gracePerOperation
		}
	}
	return w.released, in
}

// gracePerOperation is how long an early end of a wave is delayed for each operation that is still running, in case they end too. The delay
// also includes the time to schedule a wave. Ending a wave early costs that time again, plus two state transitions for each resumed
// operation, so it pays only when a few slow operations hold back the rest.
const gracePerOperation = 50 * time.Millisecond

// release ends the wave early if the end of op has unblocked another operation.
func (e Executor) release(runID string, op runlog.Op) {
	if retry.Due(op) {
		return // another attempt follows
	}
	e.releaseIn(e.AtWork.ended(runID, op.OpID))
}

// releaseIn closes a channel after a delay, unless it is nil.
func (e Executor) releaseIn(released chan struct{}, in time.Duration) {
	if released == nil {
		return
	}
	go func() {
		_ = e.Clock.Sleep(context.Background(), in)
		close(released)
	}()
}

// sleep waits for pause, or until released is closed. In that case left is true, and the operation is left to the next wave. If pause is
// not positive, left is always false.
func (e Executor) sleep(ctx context.Context, released <-chan struct{}, pause time.Duration) (left bool, err error) {
	if pause <= 0 {
		return false, ctx.Err()
	}
	sleeping, leave := context.WithCancel(ctx)
	defer leave()
	if released != nil {
		go func() {
			select {
			case <-released:
				leave()
			case <-sleeping.Done():
			}
		}()
	}
	err = e.Clock.Sleep(sleeping, pause)
	if err != nil && ctx.Err() == nil {
		return true, nil
	}
	return false, err
}
