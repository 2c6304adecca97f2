package scheduler

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Closer finishes a run that has no operations left. It saves the outputs, updates the exports index and the rollback journal, deletes the
// files of a stack that no longer exists, and computes the run's result.
//
// Closer changes the header only in memory. Package run stores the header and releases the stack's lock afterwards, so a close that was
// interrupted is repeated from the stored plan and the run log.
type Closer struct {
	StateWriter
	Sealing secrets.Vault
	Journal workingstate.Journal
	Reports Reports // nil if no caller receives reports
}

// Reports sends the caller of an admitted run the results that the run log does not contain. Its methods must be idempotent.
type Reports interface {
	// Planned reports the redacted plans of a plan run.
	Planned(ctx context.Context, req request.Request, views []plan.StackView) error
	// Deployed reports the outputs that a stack's template declares, with secrets redacted. runID is the ID of the stack's own run.
	Deployed(ctx context.Context, req request.Request, runID string, outputs map[string]any) error
	// Failed reports the detail of a run's failure in AWS's words, with the values that the run's header masks.
	Failed(ctx context.Context, req request.Request, runID, detail string) error
}

// Stack writes the final versions of a stack's files and returns the result of its run. The run must hold the stack's lock.
func (c Closer) Stack(ctx context.Context, h *runlog.Header) (runlog.Result, error) {
	var req request.Request
	if err := runstore.Get(ctx, c.Objects, runstore.RequestKey(h.RunID), &req); err != nil {
		return "", err
	}
	ctx = req.Stacks[0].Acting(ctx, h.RunID)
	var file planner.File
	if err := runstore.Get(ctx, c.Objects, runstore.PlanKey(h.RunID), &file); err != nil {
		return "", err
	}
	if err := c.Attach(ctx, *h); err != nil {
		return "", err
	}
	ws, err := workingstate.Load(ctx, c.States.Of(h.State()))
	if err != nil {
		return "", err
	}
	file.Identity.Begin(ws)
	file.BeginAssets(ws)
	file.BeginAPIs(ws)
	if _, ws.JournalETag, err = c.States.Of(h.State()).LoadJournal(ctx); err != nil && !state.IsNotFound(err) {
		return "", err
	}
	if err := c.confirmLock(ctx, ws, *h); err != nil {
		return "", err
	}
	ops, err := c.Runs.Operations(ctx, h.RunID)
	if err != nil {
		return "", err
	}
	if err := file.AddUndone(ops); err != nil {
		return "", err
	}
	cut, err := cutShort(ctx, c.Objects, *h)
	if err != nil {
		return "", err
	}
	if ws.StateETag != h.StateETag || cut != nil {
		if err := c.ApplyResults(ctx, h, file, ops, ws); err != nil {
			return "", err
		}
		if err := c.Save(ctx, ws, *h, file.Interim(ws)); err != nil {
			return "", err
		}
	}
	if cut != nil {
		h.Failure = cut.Failure()
	}
	result := c.Verdict(h, file, ops)
	unstable, err := c.addNested(ctx, h, ops)
	if err != nil {
		return "", err
	}
	if cut != nil {
		result = runlog.ResultFailed
	}
	if err := c.keepNestedOfPreview(ctx, h, file, ops, ws); err != nil {
		return "", err
	}
	if err := c.keepConsent(ctx, h, file, ws, result); err != nil {
		return "", err
	}
	if err := c.reportUnrestored(ctx, h, file, ops, ws); err != nil {
		return "", err
	}
	rolledBack := h.Phase == plan.PhaseRollback
	switch {
	case cut != nil && h.Command == runlog.CommandDeploy:
		err = c.finishCancelled(ctx, *h, file, ops, ws)
	case h.Command == runlog.CommandDestroy:
		err = c.finishDestroy(ctx, h, req, file, ops, ws)
	case h.Command == runlog.CommandRollback:
		result, err = c.finishReplay(ctx, h, req, file, ops, ws, result)
	case result == runlog.ResultFailed:
		err = c.finishFailure(ctx, h, req, file, ops, ws, rolledBack)
	default:
		err = c.finishDeploy(ctx, h, req, file, ops, ws)
	}
	h.StateETag = ws.StateETag
	for _, planned := range file.Plan.Operations {
		h.PolicyWritten = later(h.PolicyWritten, policyWritten(planned, ops[planned.ID]))
	}
	for _, op := range ops {
		h.Writes = laterWrites(h.Writes, writesOf(op))
	}
	if result == runlog.ResultFailed || h.Command != runlog.CommandDeploy { // Otherwise the report has the outputs.
		c.reportFailure(ctx, h, req)
	}
	if cut == nil && result != runlog.ResultSucceeded {
		c.reportDeleted(ctx, h, file, ops, ws)
		warnOfFailedDeletes(h, ops, ws)
	}
	warnOfOperations(h, ops)
	reportNotInForce(h, file, ops)
	err = cmp.Or(err, c.reportUnseen(ctx, h, req, file, ops, ws, result))
	err = cmp.Or(err, reportUnservedRoutes(h, file, ws, result))
	err = cmp.Or(err, ReportStale(h, file, ops, ws, req.Stacks[0].RecreatedByParent()))
	nameRetained(h, file, ops, ws)
	nameUnstable(h, file, ops, ws.Record, unstable)
	if result == runlog.ResultFailed && h.Rollback != runlog.RollbackComplete {
		err = cmp.Or(err, c.InheritDeletedData(ctx, h, ops, ws))
	}
	err = cmp.Or(err, c.ReportUnfinished(ctx, h, file, ops, ws))
	err = cmp.Or(err, warnOfOutdated(h, file, ops, ws.Record))
	unreverted, journalErr := c.unreverted(ctx, *h, ws, result)
	adviseRollback(h, unreverted)
	if len(file.Held) == 0 && !(req.DeferCleanup && result == runlog.ResultSucceeded) {
		warnLeftovers(h, ws, file, ops, unreverted)
	}
	return partialUnlessInForce(h, result), cmp.Or(err, journalErr)
}

// Deployment adds up the results of a deployment's stacks and assets, and returns the result of the deployment.
func (c Closer) Deployment(ctx context.Context, h *runlog.Header) (runlog.Result, error) {
	ops, err := c.Runs.Operations(ctx, h.RunID)
	if err != nil {
		return "", err
	}
	cut, err := cutShort(ctx, c.Objects, *h)
	if err != nil {
		return "", err
	}
	result := runlog.ResultSucceeded
	if cut != nil {
		result, h.Failure = runlog.ResultFailed, cut.Failure()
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
					Code: cmp.Or(
						op.Code, "asset_not_published",
					), Summary: op.LogicalID + " could not be published", Detail: op.Error.Message, LogicalID: op.LogicalID,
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
			h.Diagnostics = append(h.Diagnostics, diag.Diagnostic{Severity: diag.Warning, Code: "asset_warning", Summary: op.Reason})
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
