package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Published is the part of a stack's state that concerns other stacks: its outputs, and the values that it reads from them.
type Published struct {
	Outputs state.PreviousOutputs `json:"outputs"`
	Reads   state.PreviousReads   `json:"reads,omitzero"`
}

// publishedBy extracts Published from a stack's state. It returns nil if rec is nil.
func publishedBy(rec *state.Record) *Published {
	if rec == nil {
		return nil
	}
	return &Published{
		Outputs: state.PreviousOutputs{Outputs: rec.Outputs, ExportNames: rec.ExportNames},
		Reads:   state.PreviousReads{Imports: rec.Imports, OutputReads: rec.OutputReads},
	}
}

// NestedJournals writes the rollback journals of nested stacks. A nested stack's successful run writes no journal while the parent run
// continues. If the parent run then fails without reverting it, a later rollback needs the journal.
type NestedJournals struct {
	Objects objectstore.Store
	Runs    runstore.Runs
	Journal workingstate.Journal
	// Parent is the writer of the run that needs the journals.
	Parent stackstate.Writer
}

// journalReverted writes the changes of a nested stack's run to its journal, for the run that is about to revert them.
func (planner Planner) journalReverted(ctx context.Context, runID, reverted string) error {
	h, err := planner.Runs.Header(ctx, runID)
	if err != nil {
		return err
	}
	files, err := planner.Runs.Writer(ctx, planner.States.Of(h.State()), h)
	if err != nil {
		return err
	}
	return NestedJournals{Objects: planner.Objects, Runs: planner.Runs, Journal: planner.Journal, Parent: files}.writeRun(ctx, reverted, false)
}

// Write writes the rollback journals of all nested stacks that the given operations have created, updated or cleaned up, recursively.
func (p NestedJournals) Write(ctx context.Context, ops map[string]runlog.Op) error {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		deploys := operation.RoleOf(id).Applies() && op.Action != plan.ActionDelete
		cleansUp := id == operation.OldID(op.LogicalID) && ops[op.LogicalID].Action == plan.ActionUpdate
		hasRun := resourcetype.IsStack(op.Type) && op.ChildRun != "" && op.Status == runlog.OpSucceeded
		if !hasRun || (!deploys && !cleansUp) {
			continue
		}
		if undo := ops[operation.UndoID(id)]; undo.Status == runlog.OpSucceeded && undo.ChildRun != "" {
			continue // It was rolled back before the run was interrupted, and may no longer exist.
		}
		if err := p.writeRun(ctx, op.ChildRun, true); err != nil {
			return err
		}
	}
	return nil
}

// writeRun appends the changes of one run to its nested stack's rollback journal. If deep is true, it first writes the journals of the
// stacks nested in that one.
func (p NestedJournals) writeRun(ctx context.Context, runID string, deep bool) error {
	h, err := p.Runs.Header(ctx, runID)
	if err != nil {
		return err
	}
	var file File
	if err := runstore.Get(ctx, p.Objects, runstore.PlanKey(runID), &file); err != nil {
		if runstore.IsAbsent(err) {
			return nil // the run changed nothing
		}
		return err
	}
	ops, err := p.Runs.Operations(ctx, runID)
	if err != nil {
		return err
	}
	if deep {
		if err := p.Write(ctx, ops); err != nil {
			return err
		}
	}
	seg, err := p.Journal.Segment(ctx, h, file.Plan, file.Initial, ops, state.ReasonPendingParent)
	if err != nil {
		return err
	}
	if len(seg.Operations) == 0 && !file.Initial && file.Before == nil {
		return nil
	}
	if file.Before != nil {
		seg.PreviousOutputs = &file.Before.Outputs
		seg.PreviousReads = &file.Before.Reads
	}
	files := p.Parent.Nested(h.State())
	ws, err := workingstate.Load(ctx, files.Files)
	if err != nil {
		return err
	}
	return p.Journal.Append(ctx, files, ws.InSeries(seg))
}

// setRestoredValues stores in f the outputs and cross-stack reads that a nested stack has after a complete rollback. If the rollback
// reverts the single run of, it also copies that run's secret digests and orphan decisions.
func (planner Planner) setRestoredValues(ctx context.Context, f *File, s request.Stack, replay plan.Replay, of string) error {
	f.Of = of
	if of != "" {
		var undone File
		if err := runstore.Get(ctx, planner.Objects, runstore.PlanKey(of), &undone); err != nil && !runstore.IsAbsent(err) {
			return err
		}
		f.Masked = undone.Masked
		f.Before = undone.Before
		f.Reverted = undone.Orphans
		return nil
	}
	if s.Passed == nil || len(replay.Segments) == 0 {
		return nil
	}
	journal, _, err := planner.States.Of(s.State()).LoadJournal(ctx)
	if err != nil {
		return err
	}
	// A run that has not succeeded has changed no outputs, and its segment has none.
	i := slices.IndexFunc(journal.Segments, func(seg state.Segment) bool {
		return seg.PreviousOutputs != nil && slices.Contains(replay.Segments, plan.IDOf(seg))
	})
	if i < 0 {
		return nil
	}
	f.Before = &Published{Outputs: *journal.Segments[i].PreviousOutputs}
	if reads := journal.Segments[i].PreviousReads; reads != nil {
		f.Before.Reads = *reads
	}
	return nil
}
