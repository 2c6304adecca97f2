package planner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// warnOverwritten warns if the state was written by a cdkd run that had lost its lock. Such a run continues, and its last save is
// unconditional, so it overwrites what a Slipway run has saved in the meantime. The resources that the Slipway run created then exist in
// AWS but in no state.
//
// The stack's deployment history reveals this: the cdkd run started before the last Slipway run and finished after it.
func (c *planning) warnOverwritten(ctx context.Context) (diag.Diagnostics, error) {
	ws := c.working
	if ws.Persisted == nil || !ws.Unmatched || ws.Sidecar.Next.RunID == "" {
		return nil, nil
	}
	list, _, err := c.States.Of(c.stack.State()).LoadDeployments(ctx)
	if err != nil {
		return nil, nil //nolint:nilerr // the history is informational, so planning continues without it
	}
	at := slices.IndexFunc(list.Runs, func(r state.DeploymentRun) bool { return r.RunID == ws.Sidecar.Next.RunID })
	if at < 0 {
		return nil, nil
	}
	ours := list.Runs[at]
	// All timestamps have the same format, so they can be compared as strings.
	late := slices.IndexFunc(list.Runs, func(r state.DeploymentRun) bool {
		return r.CdkdVersion != "" && r.StartedAt < ours.StartedAt && r.FinishedAt > ours.FinishedAt
	})
	if late < 0 {
		return nil, nil
	}
	d := diag.Diagnostic{
		Severity: diag.Warning, Summary: "a cdkd run that had lost its lock has overwritten the state",
		Detail: fmt.Sprintf("run %s of cdkd began before run %s of Slipway, and saved after it", list.Runs[late].RunID, ours.RunID),
		Next:   "Review the plan, which is based on the state that cdkd wrote. Let only one of the two tools work on a stack at a time.",
	}
	if lost := c.unrecorded(ctx, ours.RunID, ws.Persisted); len(lost) > 0 {
		d.Detail += "; these resources are now in no state: " + strings.Join(lost, ", ")
		d.Next = "Delete these resources by hand, or import them with cdkd, before you deploy. " + d.Next
	}
	return diag.Diagnostics{d}, nil
}

// unrecorded lists the resources that a run has provisioned and that are missing from the state.
func (planner Planner) unrecorded(ctx context.Context, runID string, rec *state.Record) []string {
	ops, err := planner.Runs.Ops(ctx, runID)
	if err != nil {
		return nil // the run has expired from the run log
	}
	var lost []string
	for _, op := range ops {
		after := runstore.Resource(op.After)
		if after == nil || !runstore.TookEffect(op) {
			continue
		}
		if !physical.SameID(rec.Resources[op.LogicalID], after) {
			lost = append(lost, fmt.Sprintf("%s (%s %s)", op.LogicalID, after.ResourceType, after.PhysicalID))
		}
	}
	slices.Sort(lost)
	return lost
}
