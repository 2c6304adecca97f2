// Package recording saves the record of a stack for a run, and brings into it what the run has done.
package scheduler

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// StateWriter saves records.
type StateWriter struct {
	Objects objectstore.Store
	States  stackstate.Bucket
	Clock   clock.Clock
	Runs    runstore.Runs
	Live    workingstate.LiveReader
	Waves   runstore.WaveReader
	// Unsaved is how many results a record may lack while the run goes on, where that is more than a quarter of its resources.
	Unsaved int
}

// Save saves what has changed, and looks after a first save whether it was this step's to make.
func (r StateWriter) Save(ctx context.Context, l *workingstate.State, h runlog.Header, gen state.Generation) error {
	saved, err := l.Save(ctx, r.States.Of(h.State()), r.Clock.Now(), h.RunID, gen)
	if err != nil || !saved.First {
		return err
	}
	if l.Claimed {
		if err := r.States.Of(h.State()).DeleteInstance(ctx); err != nil {
			return err
		}
	}
	return r.checkFirst(ctx, l, h, saved.Stood)
}

// While a run goes on its record is saved when a quarter of the resources may have changed, or after a minute. What is not in it
// yet is in the run's journal, from where it is folded if the run ends badly. So all that is written for a run grows with the stack,
// and not with its square.
const (
	share         = 4
	longestUnsaid = time.Minute
)

// Due reports whether a run that goes on, with so many operations planned, should save the record now. A record that is the stack's first is saved at once: it
// tells everybody that there is one.
func (r StateWriter) Due(l *workingstate.State, planned int) bool {
	if l.Stands == nil || l.StateETag == "" || l.Urgent || len(l.Conflicts) > 0 {
		return true
	}
	few := max(len(l.Stands.Resources), planned) / share
	return len(l.Results.Pending) > max(few, r.Unsaved) || r.Clock.Now().Sub(time.UnixMilli(l.Stands.LastModified)) >= longestUnsaid
}

// checkFirst looks, after the first save of a stack's record, whether the run still was this step's own. The condition of
// that save is only that there is no record, which is true again once others have destroyed the stack: a step that was
// held up for so long would bring back a record of what is gone.
//
// The same holds for a run that has saved a record before, which others have removed since: what it has seen to exist a
// moment ago may have gone with it.
//
// Then every resource in it is looked at, and what is gone is taken out again. So is what nobody can read, a custom
// resource, when others have closed the run over another record than the one that this step has put: they have recorded
// all that it had made, and that record was removed with it. Not so where a record stood that said the same already. The
// record is not simply removed: whoever has fenced the step may have relied on it already.
func (r StateWriter) checkFirst(ctx context.Context, l *workingstate.State, h runlog.Header, stood bool) error {
	now, err := r.Runs.Standing(ctx, h.RunID)
	if err != nil {
		return err
	}
	fenced := now.Status != h.Status || now.Epoch != h.Epoch
	removed := fenced && !stood && now.Status == runlog.StatusClosed && now.StateETag != l.StateETag
	if !fenced && h.StateETag == "" {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(l.Stands.Resources)) {
		found, err := r.Live.Look(ctx, h.Stack, l.Stands.Resources[id])
		if err != nil {
			return err
		}
		if !found.Exists || removed && found.Unread {
			delete(l.Record.Resources, id)
		}
	}
	if len(l.Record.Resources) != len(l.Stands.Resources) {
		if l.StateETag, err = r.States.Of(h.State()).Save(ctx, l.Record, l.StateETag); err != nil {
			return fmt.Errorf("reverting a part of the state of stack %s: %w", h.Stack.Name, err)
		}
		l.Stands = l.Record
		l.Record = workingstate.CopyRecord(l.Stands, runlog.StackRef{})
	}
	if !fenced {
		return nil
	}
	if l.Empty() {
		if err := r.States.Of(h.State()).Delete(ctx, l.StateETag); err != nil {
			return fmt.Errorf("reverting the state of stack %s: %w", h.Stack.Name, err)
		}
	}
	return fmt.Errorf("run %s: %w", h.RunID, runlog.ErrFenced)
}

// Fold folds what a run has done that is not folded yet, once nothing of it is in flight any more: what its last
// decision did not see, and everything where another tool has written since.
func (r StateWriter) Fold(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, l *workingstate.State) error {
	byID := ByID(file.Plan)
	var undo plan.Plan
	switch err := runstore.Get(ctx, r.Objects, runstore.RollbackKey(h.RunID), &undo); {
	case err == nil:
		maps.Copy(byID, ByID(undo))
	case !runstore.IsAbsent(err):
		return err
	}
	last, err := LastDecision(ctx, r.Objects, *h)
	if err != nil {
		return err
	}
	// Where there is no record, the run may have saved one all the same and died before its header told so, and others
	// may have removed it since.
	foreign := l.StateETag != h.StateETag || l.StateETag == ""
	l.Results.Begin(last.Folded)
	work := workingstate.Work{Ops: ops, ByID: byID, Recent: slices.Collect(maps.Values(ops))}
	if _, err := l.Fold(ctx, r.Live.LookerOf(h.Stack), work, foreign); err != nil {
		return err
	}
	for _, id := range l.Conflicts {
		h.Diagnostics = append(h.Diagnostics, ConflictWarning(h.Stack.Name, id))
	}
	l.Conflicts = nil
	return r.halfway(ctx, *h, ops, l)
}

// ConflictWarning warns of a resource whose record somebody else has changed while this run worked on it.
func ConflictWarning(stack, id string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Stack: stack, LogicalID: id,
		Summary: "the state of " + id + " was changed by another tool during the run",
		Next:    "Compare the resource with its state: `slipway state show " + stack + "`.",
	}
}
