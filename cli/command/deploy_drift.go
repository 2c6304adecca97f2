package command

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

// checkOnDrift validates the value of --on-drift.
func checkOnDrift(word string, given bool) error {
	if given && !request.IsOnDrift(word) {
		return usage("--on-drift must be warn, fail or revert", "")
	}
	return nil
}

// showDriftOf prints what the plan of a run has found under --on-drift. The run may have ended before its check.
func (c *change) showDriftOf(ctx context.Context, runID string) {
	if c.options.OnDrift == "" {
		return
	}
	body, err := c.plane.Capabilities().DriftReport(ctx, runID)
	var report tasks.DriftReport
	if err == nil && body != nil {
		if err = format.Unmarshal(body, &report); err == nil {
			c.Streams.Drift(c.Streams.Err, report)
		}
	}
	if err != nil {
		c.Streams.Notice("The drift report of run %s can't be shown: %v", runID, err)
	}
}

// refusedForDrift reports whether the warnings of a diff say that its deploy would be refused because of --on-drift.
func refusedForDrift(onDrift string, warnings diag.Diagnostics) bool {
	return onDrift != request.WarnOfDrift && slices.ContainsFunc(warnings, func(d diag.Diagnostic) bool { return codes.IsOfDrift(d.Code) })
}
