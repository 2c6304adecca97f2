package planner

import (
	"context"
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

// Nothing that an update takes out of a nested stack is removed before the stack around it has done the rest: until then all of it
// can be taken back. So its run holds the cleanup back, and the stack around it has that done in its own.

// hold keeps what may have to be taken back of a nested stack, and takes the cleanup out of its plan where its parent finishes it.
func (f *File) hold(passed *request.Passed, rec *state.Record) {
	if passed == nil {
		return
	}
	f.Before = publishedBy(rec)
	if !passed.Hold {
		return
	}
	for _, op := range f.Plan.Operations {
		if isCleanup(op) {
			f.Held = append(f.Held, op)
		}
	}
	f.Plan.Operations = slices.DeleteFunc(f.Plan.Operations, isCleanup)
}

// finishing plans the cleanup of the nested stacks that are updated: after that of what relied on them, and before that of what they
// relied on. Whether there is anything to clean up their updates tell.
func finishing(p plan.Plan, rec *state.Record) plan.Plan {
	var out []plan.Operation
	for _, op := range p.Operations {
		standing := workingstate.Entry(rec, op.LogicalID)
		if op.Action != plan.ActionUpdate || op.Type != nested.Type || standing == nil {
			continue
		}
		out = append(out, plan.Operation{
			ID: op.ID + plan.OldSuffix, Kind: plan.KindResource, Action: plan.ActionDelete, Phase: plan.PhaseCleanup,
			LogicalID: op.LogicalID, Type: op.Type, PhysicalID: standing.PhysicalID, Speculative: true,
		})
	}
	all := p
	all.Operations = slices.Concat(p.Operations, out)
	ordered := all
	ordered.Operations = slices.Clone(all.Operations)
	wait := func(op, on *plan.Operation) { op.DependsOn = append(slices.Clone(op.DependsOn), on.ID) }
	for i := len(p.Operations); i < len(ordered.Operations); i++ {
		last := &ordered.Operations[i]
		for j := range ordered.Operations {
			other := &ordered.Operations[j]
			switch {
			case other.Phase != plan.PhaseCleanup || i == j:
			case slices.Contains(dependencies(rec, last.LogicalID), other.LogicalID):
				wait(other, last)
			case j < len(p.Operations) && slices.Contains(dependencies(rec, other.LogicalID), last.LogicalID):
				wait(last, other)
			}
		}
	}
	if ordered.Validate() != nil {
		return all // records of different ages can contradict each other, and what is in use is tried again
	}
	return ordered
}

func dependencies(rec *state.Record, id string) []string {
	if r := workingstate.Entry(rec, id); r != nil {
		return r.Dependencies
	}
	return nil
}

// Unfinished reports whether a run of a nested stack has held something back.
func Unfinished(ctx context.Context, log runstore.Runs, from objectstore.Store, runID string) (bool, error) {
	var file File
	if err := runstore.Get(ctx, from, runstore.PlanKey(runID), &file); err != nil {
		if runstore.IsAbsent(err) {
			return false, nil
		}
		return false, err
	}
	for _, op := range file.Held {
		if !nested.Finishes(op) {
			return true, nil
		}
		inner, err := log.Op(ctx, runID, op.LogicalID)
		if err != nil || inner.ChildRun == "" {
			return err != nil, nil //nolint:nilerr // the run that finishes it looks again
		}
		if more, err := Unfinished(ctx, log, from, inner.ChildRun); err != nil || more {
			return more, err
		}
	}
	return false, nil
}

// finish is the plan of a run that brings another one of a nested stack to its end.
func (planner Planner) finish(ctx context.Context, of string) (File, error) {
	var file File
	if err := runstore.Get(ctx, planner.Objects, runstore.PlanKey(of), &file); err != nil {
		return file, err
	}
	held := file.Held
	file.Plan = plan.Plan{Version: plan.Version, Operations: held}
	file.Held, file.Initial, file.Orphans, file.Slots, file.Warnings = nil, false, nil, nil, nil
	return file, nil
}

// finishes reports whether the run of a stack finishes another one.
func finishes(h runlog.Header, s request.Stack) bool {
	return h.Command == runlog.CommandDeploy && s.Passed != nil && s.Passed.Of != ""
}
