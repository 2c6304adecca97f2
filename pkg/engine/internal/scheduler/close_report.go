package scheduler

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// reportFailure sends the requester the failure of a run in AWS's words. The header lacks the values, because every caller can read it.
func (c Closer) reportFailure(ctx context.Context, h *runlog.Header, req request.Request) {
	if c.Reports == nil || req.From == "" || h.Failure == nil || !strings.Contains(h.Failure.Detail, secret.Mask) {
		return
	}
	detail, err := c.unmasked(ctx, h.RunID, *h.Failure)
	if err == nil {
		err = c.Reports.Failed(ctx, req, h.RunID, detail)
	}
	if err != nil {
		h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
			Severity: diag.Warning, Code: codes.ReportFailed, Stack: h.Stack.Name,
			Summary: "the whole error could not be reported to the caller", Detail: err.Error(),
		})
	}
}

func (c Closer) unmasked(ctx context.Context, runID string, f runlog.Failure) (string, error) {
	ops, err := c.Runs.Operations(ctx, runID)
	for _, id := range slices.Sorted(maps.Keys(ops)) {
		switch op := ops[id]; {
		case op.Error == nil || op.LogicalID != f.LogicalID:
		case op.ChildRun != "":
			child, err := c.Runs.Header(ctx, op.ChildRun)
			if err != nil || child.Failure == nil {
				return f.Detail, err
			}
			f.LogicalID = child.Failure.LogicalID
			return c.unmasked(ctx, op.ChildRun, f)
		case op.FullMessage != "":
			f.Detail = strings.Replace(f.Detail, op.Error.Message, op.FullMessage, 1)
		}
	}
	return f.Detail, err
}
