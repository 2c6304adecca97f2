package planner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// warnOverwritten tells when the record is that of a cdkd run which has lost its lock. Such a run works on, and its last save
// has no condition: it puts what it knew from before over what a run of Slipway has recorded meanwhile. The resources that
// this one has made then stand in AWS and in no record.
//
// It shows in the stack's list of deployments: cdkd's run began before the last one of Slipway did, and ended after it.
func (planner Planner) warnOverwritten(ctx context.Context, ref runlog.StateAddress, l *workingstate.State) diag.Diagnostics {
	if l.Stands == nil || !l.Unmatched || l.Sidecar.Next.RunID == "" {
		return nil
	}
	list, _, err := planner.States.Of(ref).LoadDeployments(ctx)
	if err != nil {
		return nil // it is a story for people, and nothing depends on it
	}
	at := slices.IndexFunc(list.Runs, func(r state.DeploymentRun) bool { return r.RunID == l.Sidecar.Next.RunID })
	if at < 0 {
		return nil
	}
	ours := list.Runs[at]
	// Times are written in one form, so their order is that of the text.
	late := slices.IndexFunc(list.Runs, func(r state.DeploymentRun) bool {
		return r.CdkdVersion != "" && r.StartedAt < ours.StartedAt && r.FinishedAt > ours.FinishedAt
	})
	if late < 0 {
		return nil
	}
	d := diag.Diagnostic{
		Severity: diag.Warning, Summary: "a cdkd run that had lost its lock has overwritten the state",
		Detail: fmt.Sprintf("run %s of cdkd began before run %s of Slipway, and saved after it", list.Runs[late].RunID, ours.RunID),
		Next:   "Review the plan, which is based on the state that cdkd wrote. Let only one of the two tools work on a stack at a time.",
	}
	if lost := planner.unrecorded(ctx, ours.RunID, l.Stands); len(lost) > 0 {
		d.Detail += "; these resources are now in no state: " + strings.Join(lost, ", ")
		d.Next = "Delete these resources by hand, or import them with cdkd, before you deploy. " + d.Next
	}
	return diag.Diagnostics{d}
}

// unrecorded names the resources that a run has made and a record does not have.
func (planner Planner) unrecorded(ctx context.Context, runID string, rec *state.Record) []string {
	ops, err := planner.Runs.Ops(ctx, runID)
	if err != nil {
		return nil // the run's journal has expired
	}
	var lost []string
	for _, op := range ops {
		after, err := workingstate.DecodeResource(op.After)
		if err != nil || after == nil || op.Status != runlog.OpSucceeded {
			continue
		}
		if !workingstate.SameResource(rec.Resources[op.LogicalID], after) {
			lost = append(lost, fmt.Sprintf("%s (%s %s)", op.LogicalID, after.ResourceType, after.PhysicalID))
		}
	}
	slices.Sort(lost)
	return lost
}
