package ending

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Deployment adds up the results of a deployment's stacks and assets, and returns the result of the deployment.
func (c Closer) Deployment(ctx context.Context, h *runlog.Header, progress Progress) (runlog.Result, error) {
	ops, err := c.Runs.Operations(ctx, h.RunID)
	if err != nil {
		return "", err
	}

	result := runlog.ResultSucceeded
	if progress.Cancelled != nil {
		result = runlog.ResultFailed
		h.Failure = progress.Cancelled
	}

	ids := slices.Sorted(maps.Keys(ops))
	children, err := parallel.Map(ids, func(id string) (runlog.Header, error) {
		if ops[id].ChildRun == "" {
			return runlog.Header{}, nil
		}
		return c.Runs.Header(ctx, ops[id].ChildRun)
	})
	if err != nil {
		return "", err
	}

	for i, id := range ids {
		op := ops[id]
		if op.ChildRun != "" {
			child := children[i]
			h.Counts = add(add(h.Counts, child.Counts), child.Nested)
			if child.Result == runlog.ResultPartial && result == runlog.ResultSucceeded {
				result = runlog.ResultPartial
			}
			if child.Failure != nil && h.Failure == nil {
				h.Failure = child.Failure
			}
		}
		if op.Status == runlog.OpFailed {
			result = runlog.ResultFailed
			if h.Failure == nil && op.Error != nil {
				h.Failure = &runlog.Failure{
					Code: cmp.Or(op.Code, "asset_not_published"), LogicalID: op.LogicalID,
					Summary: op.LogicalID + " could not be published", Detail: op.Error.Message, Advised: op.Error.Advised,
				}
			}
		}
		if stack, _ := operation.CutOld(id); op.Kind == plan.KindStack && op.Status == runlog.OpSkipped &&
			stack != id && ops[stack].Status == runlog.OpSucceeded {
			h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{
				Severity: diag.Warning, Code: codes.DeletePostponed, Stack: op.LogicalID, Summary: "the stack keeps its old resources and exports",
				Detail: "not all stacks that use them were deployed", Next: "Deploy the stacks together again. The plan shows what is deleted then.",
			})
		}
		if op.Kind == plan.KindAsset && op.Status == runlog.OpSucceeded && op.Reason != "" && !runstore.AlreadyPublished(op) {
			warning := diag.Diagnostic{Severity: diag.Warning, Code: "asset_warning", Summary: op.Reason}
			h.Diagnostics = append(h.Diagnostics, warning.Advising(op.Advised))
		}
	}
	return result, nil
}

func add(a, b runlog.Counts) runlog.Counts {
	return runlog.Counts{
		Created: a.Created + b.Created, Updated: a.Updated + b.Updated, Replaced: a.Replaced + b.Replaced,
		Deleted: a.Deleted + b.Deleted, Unchanged: a.Unchanged + b.Unchanged,
		Failed: a.Failed + b.Failed, Skipped: a.Skipped + b.Skipped, Retained: a.Retained + b.Retained,
		Moved: a.Moved + b.Moved, MovedOut: a.MovedOut + b.MovedOut, Outputs: a.Outputs + b.Outputs, Unfinished: a.Unfinished + b.Unfinished,
	}
}
