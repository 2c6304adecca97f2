package scheduler

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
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

// ReportUnfinished lists in h the resources of a stack and its nested stacks that the run has left unfinished, and adds a warning with the
// ways out. The outermost stack warns for its nested stacks. It must be called after the rollback journal is written.
func (c Closer) ReportUnfinished(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	h.Unfinished = nil
	var failed, spreading bool
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		if op.Error == nil && !op.Unfinished {
			continue
		}

		found, err := c.unfinishedAfter(ctx, *h, file, op, ws)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			continue
		}
		for _, r := range found {
			if !slices.Contains(h.Unfinished, r) {
				h.Unfinished = append(h.Unfinished, r)
			}
		}

		hasFailed := op.Status == runlog.OpFailed && !runstore.Stopped(op)
		mark := cmp.Or(unfinished.Of(ws.Record.Resources[op.LogicalID]), &provider.Unfinished{})
		failed = failed || hasFailed
		spreading = spreading || (mark.Spreading && !mark.Partial)
		if hasFailed && mark.Create && op.OnlyReverts && op.Error.Kind != provider.KindNotFound {
			h.Diagnostics = append(h.Diagnostics, adviseRecreation(h.Stack, op.LogicalID))
		}
	}
	kept := keptForUnfinished(ops)
	if len(kept) == 0 && (len(h.Unfinished) == 0 || isNested(*h)) {
		return nil
	}

	journal, _, err := c.States.Of(h.State()).LoadJournal(ctx)
	if err != nil && !state.IsNotFound(err) {
		return err
	}
	revertible := err == nil && slices.ContainsFunc(journal.Segments, func(seg state.Segment) bool { return len(seg.Operations) > 0 && !ws.Obsolete(seg) })
	next := waysOut(addrs.Outermost(h.Stack), failed, revertible && !h.RefusesRollback())

	for _, op := range kept {
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Code: "rollback_incomplete", Stack: h.Stack.Name, LogicalID: op.LogicalID,
			Summary: "the rollback keeps " + file.Display.Label(op.LogicalID), Detail: op.Reason, Next: next,
		})
	}
	if len(h.Unfinished) == 0 || isNested(*h) {
		return nil
	}

	names := collections.Map(h.Unfinished, func(r runlog.Unstable) string { return addrs.InStack(r.Stack, r.LogicalID, r.ConstructPath) })
	h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
		Severity: diag.Warning, Code: codes.Unfinished, Stack: h.Stack.Name,
		Summary: "the run has left " + texts.FirstFew(names, maxNamed) + " unfinished",
		Detail:  whatGoesOn(failed, spreading), Next: next,
	})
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
func (c Closer) unfinishedAfter(ctx context.Context, h runlog.Header, file planner.File, op runlog.Op, ws *workingstate.State) ([]runlog.Unstable, error) {
	if op.ChildRun != "" {
		child, err := c.Runs.Header(ctx, op.ChildRun)
		if errors.Is(err, runlog.ErrNotFound) {
			return nil, nil
		}
		return child.Unfinished, err
	}

	if unfinished.Of(ws.Record.Resources[op.LogicalID]) == nil {
		return nil, nil
	}
	return []runlog.Unstable{{Stack: h.Stack.Name, LogicalID: op.LogicalID, Type: op.Type, Origin: file.Display.Origins[op.LogicalID]}}, nil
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
func waysOut(stack addrs.StackRef, failed, revertible bool) string {
	deploy := "`slipway deploy " + addrs.InCommand(stack) + "`"
	forward := "To go forward, run " + deploy + ", with the same app or a corrected one."
	if failed {
		forward = "To go forward, correct the app and run " + deploy + "."
	}

	if !revertible {
		return forward
	}
	return forward + " To go back, run `slipway rollback " + addrs.InCommand(stack) + "`."
}

// adviseRecreation returns the warning for a resource whose create a later deploy has awaited in vain.
func adviseRecreation(stack addrs.StackRef, logicalID string) diag.Diagnostic {
	command := "`slipway deploy " + addrs.InCommand(addrs.Outermost(stack)) + " --recreate " + planner.ResourceAddress(stack.Name, logicalID) + "`"
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codes.Unfinished, Stack: stack.Name, LogicalID: logicalID,
		Summary: "the resource has not been stable since it was created",
		Next:    "If it can't be repaired, replace it with " + command + ". The plan shows whether that loses data.",
	}
}
