package planner

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file has what a run's plan does to the working state, apart from its operations. A turn and the end of the run both need it.

// LoadWorking reads the working state of a run that has this plan. The run's results may not be in it yet.
func (f File) LoadWorking(ctx context.Context, files stackstate.Files) (*workingstate.State, error) {
	ws, err := workingstate.Load(ctx, files)
	if err != nil {
		return nil, err
	}

	f.Identity.Begin(ws)
	ws.KeepName(f.Facts.Pseudo.StackName)
	f.beginAssets(ws)
	f.beginAPIs(ws)
	return ws, nil
}

// RecordCrossStack records a deploy's imports, and the sources of its exports. A run saves them before its first operation, so that they
// are known however it ends.
func (f File) RecordCrossStack(ws *workingstate.State, req request.Request) {
	if req.Command != runlog.CommandDeploy {
		return
	}
	ws.AddImports(req.RunID, f.Facts.FromStacks())
	ws.AddNestedDependencies(f.Dependencies)
	if req.Stacks[0].Passed == nil && (ws.Changed || len(f.Plan.Operations) > 0) { // A deploy without changes writes nothing for them.
		ws.SetExportSources(req.Forecast)
	}
}

// RecordGroup puts a run's group and app into the working state. A run saves the group before its first operation.
func (f File) RecordGroup(ws *workingstate.State, req request.Request) error {
	if m := f.Group.Membership; m != nil {
		ws.SetMembership(*m, f.Group.AbsentLogGroups)
	}
	ws.AddLeftovers(f.Group.Leftovers)
	if app := req.Stacks[0].Part.App; app != nil {
		return ws.SetApp(app)
	}
	return nil
}

// AddRetainedAsOrphans makes orphans of the resources that the destroy of a nested stack has retained, or has kept for another orphan.
func (f File) AddRetainedAsOrphans(ops map[string]runlog.Op, ws *workingstate.State) {
	for _, planned := range f.Plan.Operations {
		op := ops[planned.ID]
		if op.Action != plan.ActionForget || planned.Role().Old || op.Status != runlog.OpSucceeded {
			continue
		}
		was := runstore.Resource(op.Before)
		if was != nil && (diff.Retained(was.DeletionPolicy) || planned.Action == plan.ActionDelete) {
			ws.AddOrphan(planned.LogicalID, was, op.FinishedAt)
		}
	}
}
