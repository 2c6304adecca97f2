package workingstate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Writer applies the results of a run's operations to the state of its stack, and saves that state. Saves are conditional on the ETag
// that was read, so they never overwrite another writer's change. The saved state may lag behind the run log (see Due), and ApplyResults
// catches up after a crash.
type Writer struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Clock   clock.Clock
	Runs    runstore.Runs
	Live    LiveReader
	Waves   runstore.WaveReader
	// Unsaved is how many results may remain unsaved during a run, if that is more than a quarter of the stack's resources.
	Unsaved int
	// ReadsLock is true if every read of a lock reaches the store. A process that carries a whole run may remember its lock instead.
	ReadsLock bool

	// Files is set by Attach.
	Files stackstate.Writer
}

// Attach lets w write for a run. It returns state.ErrLockLost unless the run holds the lock of its stack.
func (w *Writer) Attach(ctx context.Context, h runlog.Header) (err error) {
	w.Files, err = w.Runs.Writer(ctx, w.States.Of(h.State()), h)
	return err
}

// renewAfter is the age at which a lock is renewed even if nothing else requires that. A process that remembers its lock learns of a
// force-unlock only by renewing, so it does that after renewRememberedAfter, which is less than a chain may run without any check.
const (
	renewAfter           = time.Minute
	renewRememberedAfter = 2 * time.Second
)

// ConfirmLock makes sure that a working state was read under the run's lock, normally by renewing the lock. A process that was suspended
// while another run worked on the stack stops here. If it is suspended later, the ETags keep it from overwriting that run's files.
//
// The files that the run has saved itself need no such proof. It is then enough that the lock was just read or written.
func (w Writer) ConfirmLock(ctx context.Context, ws *State, h runlog.Header) error {
	own := ws.StateETag != "" && ws.StateETag == h.StateETag && ws.SidecarETag == h.SidecarETag && ws.JournalETag == ""
	maxAge := renewRememberedAfter
	if w.ReadsLock {
		maxAge = renewAfter
	}
	if own && w.Clock.Now().Sub(w.Files.Confirmed()) < maxAge {
		return nil
	}
	return w.Files.Confirm(ctx)
}

// Save saves the state if it has changed. If the save has created the state file, Save checks that the run was not fenced meanwhile.
func (w Writer) Save(ctx context.Context, ws *State, h runlog.Header, gen state.Generation) error {
	saved, err := ws.Save(ctx, w.Files, w.Clock.Now(), h.RunID, gen)
	if err != nil || !saved.First {
		return err
	}
	if ws.Claimed {
		if err := w.Files.DeleteInstance(ctx); err != nil {
			return err
		}
	}
	return w.checkFirstSave(ctx, ws, h, saved.Existed)
}

// During a run, the state is saved when a quarter of the resources may have changed, or after a minute. Unsaved results are in the run log,
// and are applied from there if the run is interrupted. The number of bytes that a run writes is therefore linear in the size of the stack,
// not quadratic.
const (
	unsavedDivisor  = 4
	maxSaveInterval = time.Minute
)

// Due reports whether a run in progress should save the state now. planned is the number of its operations. A stack's first state is saved
// immediately, so that other tools see that the stack exists.
func (w Writer) Due(ws *State, planned int) bool {
	if ws.Persisted == nil || ws.StateETag == "" || ws.Urgent || len(ws.Conflicts) > 0 {
		return true
	}
	few := max(len(ws.Persisted.Resources), planned) / unsavedDivisor
	return len(ws.Results.Pending) > max(few, w.Unsaved) || w.Clock.Now().Sub(time.UnixMilli(ws.Persisted.LastModified)) >= maxSaveInterval
}

// checkFirstSave checks, after a save that created the state file, that the run has not been fenced. The only condition of that save is
// that no state exists, which is true again after another run has destroyed the stack. A process that was suspended for that long would
// otherwise bring back a state that lists deleted resources.
//
// The same danger exists if this run saved a state earlier and another process has deleted it: resources that the run saw a moment ago may
// have been deleted with it.
//
// In both cases, checkFirstSave reads every resource and removes the deleted ones from the state. It also removes those that can't be read,
// such as custom resources, if another process has closed the run with a different state. That state listed everything that the run had
// created, and it has since been deleted along with those resources. This does not apply if existed is true, which means that the save
// found an identical state.
//
// The state is not simply deleted, because the process that fenced the run may already rely on it.
func (w Writer) checkFirstSave(ctx context.Context, ws *State, h runlog.Header, existed bool) error {
	now, err := w.Files.CheckFence(ctx)
	fenced := errors.Is(err, runlog.ErrFenced)
	if err != nil && !fenced {
		return err
	}
	removed := fenced && !existed && now.Status == runlog.StatusClosed && now.StateETag != ws.StateETag
	if !fenced && h.StateETag == "" {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(ws.Persisted.Resources)) {
		found, err := w.Live.Probe(ctx, h.Stack, ws.Persisted.Resources[id])
		if err != nil {
			return err
		}
		if !found.Exists || removed && found.Unreadable {
			delete(ws.Record.Resources, id)
		}
	}
	if len(ws.Record.Resources) != len(ws.Persisted.Resources) {
		if ws.StateETag, err = w.Files.Save(ctx, ws.Record, ws.StateETag); err != nil {
			return fmt.Errorf("reverting a part of the state of stack %s: %w", h.Stack.Name, err)
		}
		ws.Persisted = ws.Record
		ws.Record = CopyRecord(ws.Persisted, addrs.StackRef{})
	}
	if !fenced {
		return nil
	}
	if ws.Empty() {
		if err := w.Files.Delete(ctx, ws.StateETag); err != nil {
			return fmt.Errorf("reverting the state of stack %s: %w", h.Stack.Name, err)
		}
	}
	return fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
}

// ApplyResults applies the results that the state does not have yet. No operation may be in flight. These are the results that the last
// decision had not saved, or all results if another tool has written the state since.
//
// of is the run's plan, and saved has the results that its last decision lists as saved.
func (w Writer) ApplyResults(ctx context.Context, h *runlog.Header, of plan.Plan, saved []string, ops map[string]runlog.Op, ws *State) error {
	var undo plan.Plan
	if err := runstore.Get(ctx, w.Objects, runstore.RollbackKey(h.RunID), &undo); err != nil && !runstore.IsAbsent(err) {
		return err
	}
	byID := of.ByID()
	maps.Copy(byID, undo.ByID())

	// If no state exists, the run may still have saved one and crashed before it updated its header, and another process may have deleted
	// that state since.
	foreign := ws.StateETag != h.StateETag || ws.StateETag == ""
	ws.Results.Begin(saved)
	work := Work{Ops: ops, ByID: byID, Recent: slices.Collect(maps.Values(ops))}
	if _, err := ws.ApplyResults(ctx, w.Live.ProbeFunc(h.Stack), work, foreign); err != nil {
		return err
	}

	// A run that has died between a save and the update of its header finds its own state under an unknown ETag.
	if ws.lastSavedBy(h.RunID) {
		ws.Conflicts = nil
	}
	for _, id := range ws.Conflicts {
		h.Diagnostics = append(h.Diagnostics, ConflictWarning(h.Stack, id))
	}
	ws.Conflicts = nil
	return w.recordPartialUpdates(ctx, *h, ops, ws)
}

// lastSavedBy reports whether the persisted state is the one that a run has saved last.
func (ws *State) lastSavedBy(runID string) bool {
	latest := ws.Sidecar.Next
	describesState := ws.Generation != nil && !ws.Unmatched && ws.Generation.StateDigest == latest.StateDigest
	return describesState && latest.RunID == runID
}

// ConflictWarning returns the warning for a resource whose entry in the state another tool changed during the run.
func ConflictWarning(stack addrs.StackRef, id string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: "state_conflict", Stack: stack.Name, LogicalID: id,
		Summary: "the state of " + id + " was changed by another tool during the run",
	}.WithNext("Compare the resource with its state: ", diag.Slipway("state show").On(stack), ".")
}
