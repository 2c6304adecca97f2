package run

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The user of an interrupted run has not seen its result. The command that recovers the run prints its lasting warnings. If the run is
// recovered elsewhere, as on a control plane, the stack's next run repeats them.

// LastingWarnings returns the warnings of an ended run that a later command may not find again, such as that of a released resource.
// It leaves out the advice to deploy or roll back, which that command makes stale, and what its plan shows anyway.
func LastingWarnings(h runlog.Header) (warnings diag.Diagnostics) {
	if h.Result == "" {
		return nil
	}

	for _, d := range h.Diagnostics.InStack(h.Stack.Name) {
		switch d.Code {
		case codes.OutcomeUnknown, codes.ResourceRetained, codes.ResourcesMoved, "resource_warning":
			warnings = append(warnings, d)
		case codes.NotInForce, codes.NotRestored, "not_written_again":
			warnings = append(warnings, d.WithNext())
		}
	}
	return warnings
}

// leftBy repeats the lasting warnings of a stack's previous run if that was interrupted. Their codes differ, so that they are repeated
// once, and don't decide the result of this run.
func (e stackRun) leftBy(ctx context.Context, last runlog.Header) (warnings diag.Diagnostics) {
	recovered := last.Epoch > 1
	lasting := LastingWarnings(last)
	if recovered && last.Root != last.RunID && last.Counts.Moved+last.Counts.MovedOut > 0 {
		deployment, _ := e.runs().Header(ctx, last.Root) // A warning is no reason to fail.
		for _, d := range deployment.Diagnostics {
			if d.Code == codes.ResourcesMoved {
				lasting = append(lasting, d)
			}
		}
	}

	for _, d := range lasting {
		if recovered || d.Code == codes.OutcomeUnknown {
			d.Code = "earlier_" + d.Code
			d.Summary = "in the interrupted run " + last.RunID + ", " + d.Summary
			warnings = append(warnings, d)
		}
	}
	return warnings
}
