package ending

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// reportFailure sends the requester the failure of a run in AWS's words. The header lacks the values, because every caller can read it.
func (c *closing) reportFailure(ctx context.Context) error {
	h := c.header
	reportsOutputs := h.Command == runlog.CommandDeploy && c.result != runlog.ResultFailed
	masked := h.Failure != nil && strings.Contains(h.Failure.Detail, secret.Mask)
	if c.Reports == nil || c.req.From == "" || reportsOutputs || !masked {
		return nil
	}

	detail, err := c.unmasked(ctx, h.RunID, *h.Failure)
	if err == nil {
		err = c.Reports.Failed(ctx, c.req, h.RunID, detail)
	}
	if err != nil {
		c.report(diag.Diagnostic{
			Severity: diag.Warning, Code: codes.ReportFailed, Stack: h.Stack.Name,
			Summary: "the whole error could not be reported to the caller", Detail: err.Error(),
		})
	}
	return nil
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
