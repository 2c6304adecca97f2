package scheduler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A save that only brings the state up to date may overlap with the next wave, because that wave would also run without it. The turn stores
// its decision as if no save was due. The background then saves the state, and records the new ETags in the header. Every later step of the
// run first waits for that, so the working state and the header still have one user at a time.
//
// A crash leaves what a crash during an ordinary save leaves, and the results of the next wave in the run log.

// errSaveInterrupted is the result of a save whose goroutine has ended, as in a simulated crash.
var errSaveInterrupted = errors.New("the save was interrupted")

// backgroundSave is a save in progress. err is valid once done is closed.
type backgroundSave struct {
	done chan struct{}
	err  error
}

// maySaveInBackground reports whether a due save may overlap with the next wave. A turn that had to read the state saves it at once. That
// is so after a save has failed, so a run whose state can't be written starts no further waves.
func (s *StackTurn) maySaveInBackground() bool {
	ws := s.working
	onlyCatchesUp := ws.Changed && !ws.Urgent && len(ws.Conflicts) == 0
	return s.Mode.Background && s.reused && ws.StateETag == s.Header.StateETag && onlyCatchesUp
}

// postponeSave leaves the save to Memory.StartSave.
func (s *StackTurn) postponeSave(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	s.Decision.SavesOver = new(s.working.StateETag)

	s.postponed = func(h runlog.Header) error {
		if err := s.Writer.Save(ctx, s.working, h, s.File.Interim(s.working)); err != nil {
			return err
		}

		h.StateETag = s.working.StateETag
		h.SidecarETag = s.working.SidecarETag
		_, err := s.Runs.UpdateHeader(ctx, h)
		if err != nil && !errors.Is(err, runlog.ErrConflict) { // After a conflict, the next step finds the fence.
			return fmt.Errorf("updating the header of run %s: %w", h.RunID, err)
		}
		return nil
	}
}

// withBackgroundSave returns the decision as it applies to a run whose header is h. If the header has the result of the decision's
// background save, the pending results are in the state.
func (d Decision) withBackgroundSave(h runlog.Header) Decision {
	if d.SavesOver != nil && *d.SavesOver != h.StateETag {
		d.Folded = slices.Concat(d.Folded, d.Pending)
		d.Pending = nil
	}
	return d
}

// StartSave begins the save that a turn has postponed, if there is one. Call it after Keep, with the header that has the turn's decision.
func (m *Memory) StartSave(t *Turn, h runlog.Header, inBackground func(do func())) {
	if t.postponed == nil {
		return
	}

	save := &backgroundSave{done: make(chan struct{}), err: errSaveInterrupted}
	m.mu.Lock()
	if m.saves == nil {
		m.saves = map[string]*backgroundSave{}
	}
	m.saves[h.RunID] = save
	m.mu.Unlock()

	inBackground(func() {
		defer close(save.done)
		save.err = t.postponed(h)
	})
}

// AwaitSave waits for the background save of a run, if there is one. It returns the error of that save once, and the next turn then reads
// the state again.
func (m *Memory) AwaitSave(ctx context.Context, runID string) error {
	save := m.saveOf(runID)
	if save == nil {
		return nil
	}

	select {
	case <-save.done:
	case <-ctx.Done():
		return ctx.Err()
	}

	m.forgetSave(runID, save, save.err != nil)
	return save.err
}

// savePolls makes a recovery wait up to ten seconds for a background save.
var savePolls = backoff.Policy{First: 50 * time.Millisecond, Factor: 1, Attempts: 201}

// EndSave gives the background save of an interrupted run some time to finish, and then forgets it. A recovery must not depend on the run
// that it replaces. A save that finishes later is like any late write of a fenced run.
func (m *Memory) EndSave(ctx context.Context, clk clock.Clock, runID string) {
	save := m.saveOf(runID)
	if save == nil {
		return
	}

	_ = savePolls.Poll(ctx, clk, save.hasEnded) // If the context has ended, the recovery fails at its next call.
	m.forgetSave(runID, save, !save.hasEnded() || save.err != nil)
}

func (s *backgroundSave) hasEnded() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}

// saveOf returns the background save of a run, or nil.
func (m *Memory) saveOf(runID string) *backgroundSave {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.saves[runID]
}

// forgetSave removes a save from m. Unless that has succeeded, it also removes the run's working state, which the save may have changed.
func (m *Memory) forgetSave(runID string, save *backgroundSave, failed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.saves[runID] != save { // A duplicate invocation has been here.
		return
	}

	delete(m.saves, runID)
	if failed {
		m.runs = slices.DeleteFunc(m.runs, func(p *cachedTurn) bool { return p.runID == runID })
	}
}
