package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// endUnchangedStacks ends the runs of the ready stacks that have nothing to do, and then those of their dependents. Such a stack needs no
// execution, and does not count towards the limit on concurrent stacks. A stack that turns out to have work is started like any other.
func (t *DeploymentTurn) endUnchangedStacks(ctx context.Context) error {
	if t.Stop != nil || len(t.File.Unchanged) == 0 {
		return nil
	}
	for _, op := range t.Ops {
		if op.Status == runlog.OpFailed {
			return nil
		}
	}
	waiting := map[string]bool{}
	for _, id := range t.File.Unchanged {
		waiting[id] = true
	}
	for {
		var ready []plan.Operation
		for _, planned := range t.Current().Operations {
			if waiting[planned.ChildRun] && t.justBecameReady(planned) {
				delete(waiting, planned.ChildRun)
				ready = append(ready, planned)
			}
		}
		if len(ready) == 0 {
			return nil
		}
		if err := t.endIfUnchanged(ctx, ready); err != nil {
			return err
		}
	}
}

// justBecameReady reports whether this is the first turn in which a stack can start. A stack that has to wait for others is therefore not
// checked in every turn.
func (t *DeploymentTurn) justBecameReady(planned plan.Operation) bool {
	_, begun := t.Ops[planned.ID]
	if begun || slices.ContainsFunc(planned.DependsOn, func(id string) bool { return t.Ops[id].Status != runlog.OpSucceeded }) {
		return false
	}
	return t.Number == 1 || slices.ContainsFunc(planned.DependsOn, func(id string) bool {
		op := t.Ops[id]
		return op.Wave == t.Number || op.Kind == plan.KindAsset && op.Wave == t.Number-1
	})
}

// endIfUnchanged checks stacks concurrently, and records those whose runs have ended.
func (t *DeploymentTurn) endIfUnchanged(ctx context.Context, ready []plan.Operation) error {
	children, err := parallel.Map(ready, func(planned plan.Operation) (runlog.Header, error) {
		child, err := t.Runs.Header(ctx, planned.ChildRun)
		if err != nil {
			return child, err
		}
		return t.EndUnchanged(ctx, child)
	})
	if err != nil {
		return err
	}
	var ended []runlog.Op
	var events []runlog.Event
	for i, planned := range ready {
		child := children[i]
		if child.Status != runlog.StatusClosed {
			continue
		}
		child = t.inheritWrites(planned, child)
		begun := t.running(planned, child)
		begun.StartedAt = child.StartedAt
		op, end := t.endOf(begun, child)
		ended = append(ended, op)
		events = append(events, t.startEvent(begun, child), end)
	}
	return t.record(ctx, ended, events)
}
