package scheduler

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file makes a rollback incomplete if a revert has succeeded without restoring everything. Such a revert leaves the rollback journal
// like any other, because no later rollback might ever end otherwise. The next deploy sends the unsettled properties.

// reportUnrestored adds a warning to h for each such revert, and for each nested stack whose own rollback has one.
func (c Closer) reportUnrestored(ctx context.Context, h *runlog.Header, file planner.File, ops map[string]runlog.Op, ws *workingstate.State) error {
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		op := ops[id]
		switch {
		case leftUnrestored(op):
			h.Diagnostics = append(h.Diagnostics, unrestoredWarning(h.Stack, file, op, op.NotInForce))
		case op.ChildRun != "" && op.Status == runlog.OpFailed:
			if err := c.reportFailedNested(ctx, h, file, op, ws); err != nil {
				return err
			}
		}
	}

	if h.NotAllRestored() && h.Command == runlog.CommandDeploy && h.Phase == plan.PhaseRollback {
		h.Rollback = runlog.RollbackIncomplete
	}
	return nil
}

// leftUnrestored reports whether an operation is a revert that has succeeded without restoring everything.
func leftUnrestored(op runlog.Op) bool {
	return op.NotInForce != nil && op.Status == runlog.OpSucceeded && op.Role().Undo
}

// reportFailedNested looks at a nested stack that has failed and rolled itself back. If that has not restored everything, it unsettles the
// stack's entry, so that the next deploy runs the stack even with its earlier template.
func (c Closer) reportFailedNested(ctx context.Context, h *runlog.Header, file planner.File, op runlog.Op, ws *workingstate.State) error {
	child, err := c.Runs.Header(ctx, op.ChildRun)
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return err
	}
	entry := ws.Record.Resources[op.LogicalID]
	if entry == nil || !child.NotAllRestored() {
		return nil
	}

	missed := nested.NotInForce(child)
	h.Diagnostics = append(h.Diagnostics, unrestoredWarning(h.Stack, file, op, missed))

	unsettled := *entry
	unsettled.UnsettledProperties = collections.SortUnique(slices.Concat(entry.UnsettledProperties, missed.Properties))
	ws.Record.Resources[op.LogicalID] = &unsettled
	ws.Changed = true
	return c.saveInterim(ctx, h, file, ws)
}

func unrestoredWarning(stack addrs.StackRef, file planner.File, op runlog.Op, missed *provider.NotInForce) diag.Diagnostic {
	label := file.Display.Label(op.LogicalID)
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: codes.NotRestored, Stack: stack.Name, LogicalID: op.LogicalID, Origin: file.Display.Origins[op.LogicalID],
		Summary: "the rollback has not restored all of " + label, Detail: missed.Reason, Next: missed.Next,
	}
	if len(missed.Properties) > 0 && !resourcetype.IsStack(op.Type) {
		d.Summary = "the rollback has not restored " + strings.Join(missed.Properties, ", ") + " of " + label
		d.Next = cmp.Or(d.Next, "Declare the value that you want, and run `slipway deploy "+addrs.InCommand(addrs.Outermost(stack))+
			"`. AWS may keep a value that the template only omits.")
	}
	return d
}
