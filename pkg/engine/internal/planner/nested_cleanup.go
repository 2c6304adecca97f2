package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The update of a nested stack deletes nothing until its parent has finished all creates and updates, so that it can still be rolled back.
// The nested stack's run therefore holds back its cleanup, and the parent runs that cleanup during its own.

// withNestedCleanups adds a cleanup operation for each updated nested stack. It runs after the cleanup of the resources that depended on
// the nested stack, and before the cleanup of its dependencies. Whether it has anything to do is known only after the update.
func (c *comparison) withNestedCleanups(p plan.Plan) plan.Plan {
	var out []plan.Operation
	for _, op := range p.Operations {
		entry := workingstate.Entry(c.working.Persisted, op.LogicalID)
		if op.Action != plan.ActionUpdate || !resourcetype.IsStack(op.Type) || entry == nil {
			continue
		}
		out = append(out, plan.Operation{
			ID: operation.OldID(op.ID), Kind: plan.KindResource, Action: plan.ActionDelete, Phase: plan.PhaseCleanup,
			LogicalID: op.LogicalID, Type: op.Type, PhysicalID: entry.PhysicalID, Speculative: true,
		})
	}
	if len(out) == 0 {
		return p
	}
	dependencies := c.oldDependencies()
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
			case slices.Contains(dependencies[last.LogicalID], other.LogicalID):
				wait(other, last)
			case j < len(p.Operations) && slices.Contains(dependencies[other.LogicalID], last.LogicalID):
				wait(last, other)
			}
		}
	}
	if ordered.Validate() != nil {
		return all // entries from different deploys can form a cycle; deletes of resources in use are retried
	}
	return ordered
}

// oldDependencies returns what the existing resources may depend on, by logical ID. It includes those that await deletion.
func (c *comparison) oldDependencies() map[string][]string {
	all := collections.Merge(c.working.CrossStack.Dependencies)
	for id, r := range c.working.Persisted.Resources {
		all[id] = slices.Concat(all[id], r.Dependencies)
	}
	for _, old := range c.pending {
		all[old.LogicalID] = slices.Concat(all[old.LogicalID], old.Resource.Dependencies)
	}
	return all
}

// HasHeldCleanup reports whether a run of a nested stack, or of a stack nested in it, has held back any cleanup.
func HasHeldCleanup(ctx context.Context, log runstore.Runs, from objectstore.Store, runID string) (bool, error) {
	var file File
	if err := runstore.Get(ctx, from, runstore.PlanKey(runID), &file); err != nil {
		if runstore.IsAbsent(err) {
			return false, nil
		}
		return false, err
	}
	if file.ReleasesImports {
		return true, nil
	}
	for _, op := range file.Held {
		if !nested.RunsHeldCleanup(op) {
			return true, nil
		}
		inner, err := log.Op(ctx, runID, op.LogicalID)
		if err != nil || inner.ChildRun == "" {
			return err != nil, nil //nolint:nilerr // the cleanup run checks again
		}
		if more, err := HasHeldCleanup(ctx, log, from, inner.ChildRun); err != nil || more {
			return more, err
		}
	}
	return false, nil
}

// heldCleanupPlan returns the plan that runs the cleanup which the given run of a nested stack has held back.
func (planner Planner) heldCleanupPlan(ctx context.Context, of string) (File, error) {
	var file File
	if err := runstore.Get(ctx, planner.Objects, runstore.PlanKey(of), &file); err != nil {
		return file, err
	}
	held := file.Held
	file.FinishesCleanup = true
	file.Plan = plan.Plan{Version: plan.Version, Operations: held}
	file.Held = nil
	file.Stable = nil
	file.Initial = false
	file.Orphans = nil
	file.Slots = nil
	file.Repairs = nil
	file.Concealment = nil
	file.Recovered = nil
	file.Warnings = nil
	return file, nil
}

// runsHeldCleanup reports whether a run performs the cleanup that another run has held back.
func runsHeldCleanup(h runlog.Header, s request.Stack) bool {
	return h.Command == runlog.CommandDeploy && s.Passed != nil && s.Passed.Of != ""
}
