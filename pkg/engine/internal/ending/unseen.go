package ending

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file reports what follows from a service that the deploy has not seen stable, or that its plan has read as failing.

// reportUnseen adds the warnings for that to a deploy that has not failed.
func (c *closing) reportUnseen() {
	if c.result == runlog.ResultFailed {
		return
	}
	if c.file.FinishesCleanup && !c.req.Cleanup {
		return // The run that has held the cleanup back has reported.
	}

	// A stack whose cleanup is deferred has two runs. The first makes the changes, and the second decides what stays postponed.
	if !c.req.Cleanup {
		c.reportStillFailing()
	}
	if !c.req.DeferCleanup {
		c.reportPostponed()
	}
}

// reportStillFailing adds a warning for each failing resource that the deploy has neither awaited nor changed, apart from its tags. The
// plan warns only of those for which it has no update, and an update may turn out to have nothing to do.
func (c *closing) reportStillFailing() {
	for _, planned := range c.file.Plan.Operations {
		op := c.ops[planned.ID]
		awaited := planned.Await || c.req.Options.Wait == provider.WaitFull
		reported := slices.ContainsFunc(c.header.Diagnostics, func(d diag.Diagnostic) bool {
			return d.Code == codes.NotInForce && d.LogicalID == planned.LogicalID
		})
		if planned.Failing && !awaited && !reported && keepsConfiguration(op) {
			c.report(planner.FailingWarning(c.header.Stack, planned.LogicalID))
		}
	}
}

// keepsConfiguration reports whether an operation has changed nothing of a resource but its tags.
func keepsConfiguration(op runlog.Op) bool {
	if runstore.Unchanged(op) {
		return true
	}

	before := runstore.Resource(op.Before)
	after := runstore.Resource(op.After)
	if before == nil || after == nil || before.PhysicalID != after.PhysicalID {
		return false
	}

	delete(before.Properties, "Tags")
	delete(after.Properties, "Tags")
	return jsonvalue.Equal(before.Properties, after.Properties)
}
