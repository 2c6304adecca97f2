package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/objectstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Published is what a record says of other stacks.
type Published struct {
	Outputs state.PreviousOutputs `json:"outputs"`
	Reads   state.PreviousReads   `json:"reads,omitzero"`
}

// publishedBy is what a record says of other stacks, nil where there is none.
func publishedBy(rec *state.Record) *Published {
	if rec == nil {
		return nil
	}
	return &Published{
		Outputs: state.PreviousOutputs{Outputs: rec.Outputs, ExportNames: rec.ExportNames},
		Reads:   state.PreviousReads{Imports: rec.Imports, OutputReads: rec.OutputReads},
	}
}

// Pending writes the rollback journals of nested stacks. One that has succeeded has none, as long as the run around it goes on; where that
// does not take back what it has done, a later rollback must be able to.
type Pending struct {
	Objects objectstore.Store
	Runs    runstore.Runs
	Journal workingstate.Journal
}

func (planner Planner) pending() Pending {
	return Pending{Objects: planner.Objects, Runs: planner.Runs, Journal: planner.Journal}
}

// Leave writes those of all nested stacks that a run has changed, and of the stacks nested in them.
func (p Pending) Leave(ctx context.Context, ops map[string]runlog.Op) error {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if op.Type != nested.Type || op.ChildRun == "" || op.Status != runlog.OpSucceeded || plan.RoleOf(id) != (plan.Role{}) || op.Action == string(plan.ActionDelete) {
			continue
		}
		if err := p.leave(ctx, op.ChildRun, true); err != nil {
			return err
		}
	}
	return nil
}

// leave notes in the rollback journal of a nested stack what one of its runs has done; with deep those of the stacks nested in it
// are written first.
func (p Pending) leave(ctx context.Context, runID string, deep bool) error {
	h, err := p.Runs.Header(ctx, runID)
	if err != nil {
		return err
	}
	var file File
	if err := runstore.Get(ctx, p.Objects, runstore.PlanKey(runID), &file); err != nil {
		if runstore.IsAbsent(err) {
			return nil // nothing was touched
		}
		return err
	}
	ops, err := p.Runs.Journal(ctx, runID)
	if err != nil {
		return err
	}
	if deep {
		if err := p.Leave(ctx, ops); err != nil {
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
		seg.PreviousOutputs, seg.PreviousReads = &file.Before.Outputs, &file.Before.Reads
	}
	return p.Journal.Append(ctx, h, seg)
}

// restores says what the record of a nested stack says of other stacks once a rollback has taken back all that it is to, and where its
// secrets are.
func (planner Planner) restores(ctx context.Context, f *File, s request.Stack, replay plan.Replay, of string) error {
	f.Of = of
	if of != "" {
		var undone File
		if err := runstore.Get(ctx, planner.Objects, runstore.PlanKey(of), &undone); err != nil && !runstore.IsAbsent(err) {
			return err
		}
		f.Masked, f.Before, f.Reverted = undone.Masked, undone.Before, undone.Orphans
		return nil
	}
	if s.Passed == nil || len(replay.Segments) == 0 {
		return nil
	}
	standing, _, err := planner.States.Of(s.State()).LoadJournal(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(standing.Segments, func(seg state.Segment) bool { return plan.IDOf(seg) == replay.Segments[0] })
	if i < 0 || standing.Segments[i].PreviousOutputs == nil {
		return nil
	}
	f.Before = &Published{Outputs: *standing.Segments[i].PreviousOutputs}
	if reads := standing.Segments[i].PreviousReads; reads != nil {
		f.Before.Reads = *reads
	}
	return nil
}
