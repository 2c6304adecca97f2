package scheduler

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/state/resend"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// ReportStale adds a warning to h for each resource that refers to a recreated one and was not written again. For a nested stack, it also
// sets h.Recreated. passed are the names that its parent has recreated.
func ReportStale(h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State, passed []string) error {
	if h.Command == runlog.CommandDestroy || file.FinishesCleanup {
		return nil
	}
	unsent := map[string]runlog.Unsent{}
	for id, stale := range ws.Stale {
		switch r := ws.Record.Resources[id]; {
		case len(resend.Referring(r, stale.Names)) == 0:
		case !provider.IsCustom(r.ResourceType):
			unsent[id] = runlog.Unsent{Reason: "the run has ended before that", Retry: true}
		case stale.RunID == h.RunID:
			unsent[id] = runlog.Unsent{Reason: "a custom resource gets no request while its properties are the same"}
		}
	}
	// missed has the resources that are known to lack their write. For the others, AWS may have kept the link.
	missed := map[string]bool{}
	names := slices.Clone(passed)
	nested := h.Stack.Name != state.OutermostStack(h.Stack.Name)
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if _, stale := ws.Stale[op.LogicalID]; op.Unsent != nil && op.Status == runlog.OpSucceeded && (stale || !op.Unsent.Retry) {
			unsent[op.LogicalID] = *op.Unsent
			missed[op.LogicalID] = op.Unsent.Retry || op.Unsent.Gone
		}
		if nested && !file.Initial {
			names = append(names, workingstate.Recreated(op)...)
		}
	}
	h.Recreated = physical.Mentioned(ws.Record.Outputs, collections.SortUnique(names))
	for _, id := range slices.Sorted(maps.Keys(unsent)) {
		d := unsentWarning(h.Stack, id, file.Display.Label(id), ws.Record.Resources[id], unsent[id])
		if missed[id] {
			d.Code = codes.NotInForce
		}
		h.Diagnostics = append(h.Diagnostics, d)
	}
	return nil
}

func unsentWarning(stack addrs.StackRef, id, label string, r *state.Resource, why runlog.Unsent) diag.Diagnostic {
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: "not_written_again", Stack: stack.Name, LogicalID: id,
		Summary: label + " refers to a recreated resource, and was not written again", Detail: why.Reason,
		Next: "AWS may have dropped the link with the old resource. If it no longer works, deploy with --recreate " + planner.ResourceAddress(stack.Name, id) + ".",
	}
	switch {
	case why.Retry:
		d.Next = "It may not work until it is written again. The next deploy shows that in its plan."
	case why.Gone && r != nil:
		d.Next = tasks.AdviceForDeleted(stack, tasks.Finding{LogicalID: id, Type: r.ResourceType, PhysicalID: r.PhysicalID})
	}
	return d
}
