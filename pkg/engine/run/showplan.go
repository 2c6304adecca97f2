package run

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// showPlans stores the redacted plans of a run, unless an earlier attempt has, and reports the stored ones to the caller.
func (e *Engine) showPlans(ctx context.Context, req request.Request, views runstore.PlanViews) error {
	if err := runstore.PutOnce(ctx, e.Objects, runstore.ViewsKey(req.RunID), &views); err != nil {
		return err
	}
	if e.Reports == nil || req.From == "" {
		return nil
	}
	if req.Command == runlog.CommandPlan {
		req.Assets = e.findOmitted(ctx, req)
	}
	if err := e.Reports.Planned(ctx, req, views.Views); err != nil {
		return fmt.Errorf("reporting the plan of run %s: %w", req.RunID, err)
	}
	return nil
}

// showOwnPlans begins to show the plans of a deployment that had no plan run, and binds the request to them as a plan run would. A
// deployment that may wait for a lock is not bound, because the run that it waits for changes the state. The caller waits for background.
func (e *Engine) showOwnPlans(ctx context.Context, req *request.Request, plans []*planner.Stack, warnings diag.Diagnostics, background *errgroup.Group) {
	if !req.ShowPlan {
		return
	}
	own := *req
	views := planner.ViewsToStore(*req, plans)
	views.Warnings = warnings
	background.Go(func() error { return e.showPlans(ctx, own, views) })
	if planner.DemandsApproval(own) {
		_ = background.Wait() // the approval stores the same plans, and binds the request itself; the next Wait returns the error again
	} else if req.Options.WaitForLock == 0 {
		req.PlanRun = req.RunID
	}
}
