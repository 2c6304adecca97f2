package ending

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// reportUnfinished lists the resources of a stack and its nested stacks that the run has left unfinished, and adds a warning with the
// ways out. The outermost stack warns for its nested stacks.
func (c *closing) reportUnfinished(ctx context.Context) error {
	c.header.Unfinished = nil
	var failed, spreading bool
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		if op.Error == nil && !op.Unfinished {
			continue
		}

		found, err := c.unfinishedAfter(ctx, op)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			continue
		}
		for _, r := range found {
			if !slices.Contains(c.header.Unfinished, r) {
				c.header.Unfinished = append(c.header.Unfinished, r)
			}
		}

		hasFailed := op.Status == runlog.OpFailed && !runstore.Stopped(op)
		mark := cmp.Or(unfinished.Of(c.ws.Record.Resources[op.LogicalID]), &provider.Unfinished{})
		failed = failed || hasFailed
		spreading = spreading || (mark.Spreading && !mark.Partial)
		if hasFailed && mark.Create && op.OnlyReverts && op.Error.Kind != provider.KindNotFound {
			c.report(adviseRecreation(c.header.Stack, op.LogicalID))
		}
	}
	kept := keptForUnfinished(c.ops)
	if len(kept) == 0 && (len(c.header.Unfinished) == 0 || c.header.IsNested()) {
		return nil
	}

	journal, _, err := c.States.Of(c.header.State()).LoadJournal(ctx)
	if err != nil && !state.IsNotFound(err) {
		return err
	}
	revertible := err == nil && slices.ContainsFunc(journal.Segments, func(seg state.Segment) bool { return len(seg.Operations) > 0 && !c.ws.Obsolete(seg) })
	next := waysOut(addrs.Outermost(c.header.Stack), failed, revertible && !c.header.RefusesRollback())

	for _, op := range kept {
		c.report(diag.Diagnostic{
			Severity: diag.Warning, Code: "rollback_incomplete", Stack: c.header.Stack.Name, LogicalID: op.LogicalID,
			Summary: "the rollback keeps " + c.file.Display.Label(op.LogicalID), Detail: op.Reason, Advised: op.Advised.In(op.Reason),
		}.WithNext(next))
	}
	if len(c.header.Unfinished) == 0 || c.header.IsNested() {
		return nil
	}

	names := collections.Map(c.header.Unfinished, func(r runlog.Unstable) string { return addrs.InStack(r.Stack, r.LogicalID, r.ConstructPath) })
	c.report(diag.Diagnostic{
		Severity: diag.Warning, Code: codes.Unfinished, Stack: c.header.Stack.Name,
		Summary: "the run has left " + texts.FirstFew(names, maxNamed) + " unfinished",
		Detail:  whatGoesOn(failed, spreading),
	}.WithNext(next))
	return nil
}

// keptForUnfinished returns the operations that a rollback has skipped because of an unfinished resource.
func keptForUnfinished(ops map[string]runlog.Op) (kept []runlog.Op) {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		if ops[id].Code == codes.UnfinishedUsesIt {
			kept = append(kept, ops[id])
		}
	}
	return kept
}

// unfinishedAfter returns the resources of an operation that are still unfinished.
func (c *closing) unfinishedAfter(ctx context.Context, op runlog.Op) ([]runlog.Unstable, error) {
	if op.ChildRun != "" {
		child, err := c.Runs.Header(ctx, op.ChildRun)
		if errors.Is(err, runlog.ErrNotFound) {
			return nil, nil
		}
		return child.Unfinished, err
	}

	if unfinished.Of(c.ws.Record.Resources[op.LogicalID]) == nil {
		return nil, nil
	}
	return []runlog.Unstable{{Stack: c.header.Stack.Name, LogicalID: op.LogicalID, Type: op.Type, Origin: c.file.Display.Origins[op.LogicalID]}}, nil
}

func whatGoesOn(failed, spreading bool) string {
	switch {
	case failed:
		return "AWS has accepted a change that has not become stable"
	case spreading:
		return "the new version is not spread any further: the traffic of a canary has returned, but a group keeps its new instances and launch settings; " +
			"AWS goes on with any other change"
	}
	return "AWS goes on with the changes that it has accepted"
}

// waysOut returns the commands that go forward and back. revertible is true if the rollback journal has changes that a rollback
// can revert.
func waysOut(stack addrs.StackRef, failed, revertible bool) diag.Text {
	deploy := diag.Slipway("deploy").On(stack)
	forward := diag.Say("To go forward, run ", deploy, ", with the same app or a corrected one.")
	if failed {
		forward = diag.Say("To go forward, correct the app and run ", deploy, ".")
	}

	if !revertible {
		return forward
	}
	return diag.Say(forward, " To go back, run ", diag.Slipway("rollback").On(stack), ".")
}

// adviseRecreation returns the warning for a resource whose create a later deploy has awaited in vain.
func adviseRecreation(stack addrs.StackRef, logicalID string) diag.Diagnostic {
	command := diag.Slipway("deploy").On(addrs.Outermost(stack)).Option("--recreate", planner.ResourceAddress(stack.Name, logicalID))
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codes.Unfinished, Stack: stack.Name, LogicalID: logicalID,
		Summary: "the resource has not been stable since it was created",
	}.WithNext("If it can't be repaired, replace it with ", command, ". The plan shows whether that loses data.")
}
