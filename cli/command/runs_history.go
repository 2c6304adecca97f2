package command

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/mode/runchanges"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// findDirectRuns adds the runs of --direct with one of the IDs or of the stacks to a control plane's history. If that fails, it warns,
// because the control plane's own runs are still worth showing.
func (b *backend) findDirectRuns(ctx context.Context, history *runchanges.History, stacks []addrs.StackRef, runIDs ...string) {
	// A control plane accepts one stack in a query.
	_, err := parallel.Map(stacks, func(stack addrs.StackRef) ([]runlog.Header, error) { return history.Find(ctx, runIDs, stack) })
	if err != nil {
		b.Streams.Diagnostics(diag.Diagnostics{{
			Severity: diag.Warning, Code: "history_incomplete", Summary: "the runs of --direct can't be read, and are left out", Detail: err.Error(),
		}}.WithNext(diag.Slipway("runs list").Option("--since", "30d"), " searches the audit trail, which has them too."))
	}
}
