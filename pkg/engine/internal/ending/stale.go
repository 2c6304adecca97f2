package ending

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

// reportStale adds a warning for each resource that refers to a recreated one and was not written again. For a nested stack, it also
// sets runlog.Header.Recreated, which includes the names that its parent has recreated.
func (c *closing) reportStale() {
	if c.header.Command == runlog.CommandDestroy || c.file.FinishesCleanup {
		return
	}

	unsent := map[string]runlog.Unsent{}
	for id, stale := range c.ws.Stale {
		switch r := c.ws.Record.Resources[id]; {
		case len(resend.Referring(r, stale.Names)) == 0:
		case !provider.IsCustom(r.ResourceType):
			unsent[id] = runlog.Unsent{Reason: "the run has ended before that", Retry: true}
		case stale.RunID == c.header.RunID:
			unsent[id] = runlog.Unsent{Reason: "a custom resource gets no request while its properties are the same"}
		}
	}

	// missed has the resources that are known to lack their write. For the others, AWS may have kept the link.
	missed := map[string]bool{}
	names := slices.Clone(c.req.Stacks[0].RecreatedByParent())
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		if _, stale := c.ws.Stale[op.LogicalID]; op.Unsent != nil && op.Status == runlog.OpSucceeded && (stale || !op.Unsent.Retry) {
			unsent[op.LogicalID] = *op.Unsent
			missed[op.LogicalID] = op.Unsent.Retry || op.Unsent.Gone
		}
		if c.header.IsNested() && !c.file.Initial {
			names = append(names, workingstate.Recreated(op)...)
		}
	}

	c.header.Recreated = physical.Mentioned(c.ws.Record.Outputs, collections.SortUnique(names))
	for _, id := range slices.Sorted(maps.Keys(unsent)) {
		d := unsentWarning(c.header.Stack, id, c.file.Display.Label(id), c.ws.Record.Resources[id], unsent[id])
		if missed[id] {
			d.Code = codes.NotInForce
		}
		c.report(d)
	}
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
		d = d.WithNext(tasks.AdviceForDeleted(stack, tasks.Finding{LogicalID: id, Type: r.ResourceType, PhysicalID: r.PhysicalID}))
	}
	return d
}
