package ending

import (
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
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file makes a rollback incomplete if a revert has succeeded without restoring everything. Such a revert leaves the rollback journal
// like any other, because no later rollback might ever end otherwise. The next deploy sends the unsettled properties.

// reportUnrestored adds a warning for each such revert, and for each nested stack whose own rollback has one.
func (c *closing) reportUnrestored(ctx context.Context) error {
	for _, id := range slices.Sorted(maps.Keys(c.ops)) {
		op := c.ops[id]
		switch {
		case workingstate.LeftUnrestored(op):
			c.report(unrestoredWarning(c.header.Stack, c.file, op, op.NotInForce))
		case op.ChildRun != "" && op.Status == runlog.OpFailed:
			if err := c.reportFailedNested(ctx, op); err != nil {
				return err
			}
		}
	}

	if c.header.NotAllRestored() && c.header.Command == runlog.CommandDeploy && c.rollsBack() {
		c.header.Rollback = runlog.RollbackIncomplete
	}
	return nil
}

// reportFailedNested looks at a nested stack that has failed and rolled itself back. If that has not restored everything, it unsettles the
// stack's entry, so that the next deploy runs the stack even with its earlier template.
func (c *closing) reportFailedNested(ctx context.Context, op runlog.Op) error {
	child, err := c.Runs.Header(ctx, op.ChildRun)
	if err != nil && !errors.Is(err, runlog.ErrNotFound) {
		return err
	}
	entry := c.ws.Record.Resources[op.LogicalID]
	if entry == nil || !child.NotAllRestored() {
		return nil
	}

	missed := nested.NotInForce(child)
	c.report(unrestoredWarning(c.header.Stack, c.file, op, missed))

	unsettled := *entry
	unsettled.UnsettledProperties = collections.SortUnique(slices.Concat(entry.UnsettledProperties, missed.Properties))
	c.ws.Record.Resources[op.LogicalID] = &unsettled
	c.ws.Changed = true
	return c.saveInterim(ctx)
}

func unrestoredWarning(stack addrs.StackRef, file planner.File, op runlog.Op, missed *provider.NotInForce) diag.Diagnostic {
	label := file.Display.Label(op.LogicalID)
	d := diag.Diagnostic{
		Severity: diag.Warning, Code: codes.NotRestored, Stack: stack.Name, LogicalID: op.LogicalID, Origin: file.Display.Origins[op.LogicalID],
		Summary: "the rollback has not restored all of " + label, Detail: missed.Reason, Next: missed.Next, Advised: missed.Advised,
	}
	if len(missed.Properties) > 0 && !resourcetype.IsStack(op.Type) {
		d.Summary = "the rollback has not restored " + strings.Join(missed.Properties, ", ") + " of " + label
		if d.Next == "" {
			d = d.WithNext("Declare the value that you want, and run ", diag.Slipway("deploy").On(addrs.Outermost(stack)),
				". AWS may keep a value that the template only omits.")
		}
	}
	return d
}
