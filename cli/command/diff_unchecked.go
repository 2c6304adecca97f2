package command

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// isIncomplete reports whether the warnings of a diff name something that it could not check.
func isIncomplete(warnings diag.Diagnostics) bool {
	return slices.ContainsFunc(warnings, func(d diag.Diagnostic) bool { return d.Code == codes.NotChecked || d.Code == codes.NotCompared })
}

// unreadableRuns warns of the stacks with an open run that the role may not read. Otherwise, the plan has named the interrupted runs.
// A listing reads only the runs that match its filter, so it is denied only if there is one.
func unreadableRuns(ctx context.Context, log runlog.Store, plans []plan.StackView) (warnings diag.Diagnostics) {
	isDenied := func(stack addrs.StackRef) bool {
		_, err := log.ListRuns(ctx, runlog.Filter{Open: true, Stack: stack})
		return awscall.Denied(err)
	}
	if !isDenied(addrs.StackRef{}) {
		return nil
	}
	among := plan.StackSet(plans)
	for _, v := range plans {
		if v.Nested == nil && isDenied(addrs.StackRef{Account: v.Account, Region: v.Region, Name: v.Stack}) {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: codes.NotChecked, Stack: v.Stack, Account: among.Account(plan.StackOf(v)),
				Summary: "a run of the stack is in progress or was interrupted, so the state may lack its changes",
				Detail:  "the role may not read that run", Next: "Run the diff again after the next deploy of the stack has ended.",
			})
		}
	}
	return warnings
}
