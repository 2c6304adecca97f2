package run

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The latest request wins. A deploy that was planned without an error supersedes each earlier one of its principal and group that still
// waits for its first approval, if it has all of that deploy's stacks. The deploys find each other in runstore.LatestDeploys. That list
// decides nothing: a deploy is superseded by the conditional write of its approval request, which a review needs too.
//
// Release 0.7.0 kept no list. A deploy that it has left waiting is added at its next check, or before its review.

// competes reports whether a run can supersede and be superseded. Inboxes and rollouts have their own order.
func competes(h runlog.Header, req request.Request) bool {
	ofCaller := req.Audit != nil && req.Audit.Principal != "" && req.Audit.Uploader == nil && req.Audit.Rollout == ""
	deploysApp := h.Command == runlog.CommandDeploy && !req.Options.AssetsOnly && req.Options.Revert == nil
	return ofCaller && h.Kind == runlog.KindDeployment && deploysApp
}

// plannedDeploy describes a deploy by its stored request.
func plannedDeploy(h runlog.Header, req request.Request) runstore.PlannedDeploy {
	stacks := collections.Map(req.Stacks, func(s request.Stack) addrs.StackRef { return s.StackRef })
	return runstore.NewPlannedDeploy(h, append(stacks, req.Skipped...))
}

func (e *Engine) updateLatest(ctx context.Context, req request.Request, change func(*runstore.LatestDeploys) error) error {
	return runstore.UpdateLatestDeploys(ctx, e.Objects, e.Clock, req.Audit.Principal, req.Options.Group.Name, change)
}

// supersedeOutdated adds a planned deploy to the latest ones, and supersedes those that are then outdated. waiting is the deploy's stored
// approval request, or nil if it needs no further approval. If the deploy itself is outdated, waiting is updated. It is idempotent.
func (e *Engine) supersedeOutdated(ctx context.Context, h runlog.Header, req request.Request, waiting *approval.Request) error {
	if !competes(h, req) || (waiting != nil && !waiting.Pending(e.Clock.Now())) {
		return nil
	}
	req, err := e.Request(ctx, h.RunID) // A planned request lacks the stacks that stay with CloudFormation.
	if err != nil {
		return err
	}
	own := plannedDeploy(h, req)
	if waiting != nil {
		own.WaitsUntil = waiting.Expires
	}
	return e.updateLatest(ctx, req, func(list *runstore.LatestDeploys) error {
		// The runs are superseded before the list is stored without them, so that a crash loses none.
		outdated, successor := list.Add(own, e.Clock.Now())
		return parallel.Each(outdated, func(runID string) error {
			asked, err := approval.Supersede(ctx, e.Objects, e.Clock, runID, successor)
			switch {
			case errors.Is(err, approval.ErrAbsent) || format.IsRefused(err): // nobody can approve that run
			case err != nil:
				return err
			case runID == h.RunID:
				*waiting = asked
			case asked.Successor != "":
				e.wakeAtGate(ctx, runID)
			}
			return nil
		})
	})
}

// PrepareReview checks whether a run that waits for approval is outdated, before an approver sees or decides it. It records the run's
// successor, if there is one, also in asked. Otherwise it returns a warning for each stack whose state has changed since the plan.
func (e *Engine) PrepareReview(ctx context.Context, h runlog.Header, asked *approval.Request) (diag.Diagnostics, error) {
	if h.Result != "" || !asked.Pending(e.Clock.Now()) {
		return nil, nil
	}
	req, err := e.Request(ctx, h.RunID)
	if err != nil {
		return nil, err
	}
	if err := e.supersedeOutdated(ctx, h, req, asked); err != nil {
		return nil, err
	}
	if asked.Successor != "" {
		e.wakeAtGate(ctx, h.RunID)
		return nil, nil
	}
	planned := asked.Task.Seen
	if !e.isTask(h.Command) {
		views, err := e.documents().Views(ctx, e.Objects, h.RunID)
		if err != nil {
			return nil, err
		}
		planned = map[string]string{}
		for id, binding := range views.Bindings {
			planned[id] = binding.StateETag
		}
	}
	return e.warnOfChangedStates(ctx, req.Stacks, planned)
}

// warnOfChangedStates compares the states of some stacks with the ETags that a plan has started from, which are keyed by StackID.
func (e *Engine) warnOfChangedStates(ctx context.Context, stacks []request.Stack, planned map[string]string) (warnings diag.Diagnostics, _ error) {
	changed, err := parallel.Map(stacks, func(s request.Stack) (bool, error) {
		was, known := planned[runstore.StackID(s.StackRef)]
		if !known {
			return false, nil
		}
		etag, err := e.states().Of(s.State()).ETag(ctx)
		if err != nil || s.Unmoved(etag) == was {
			return false, err
		}
		files, err := e.states().Find(ctx, s.StackRef) // The key may have the state of another account's stack with the same name.
		if err == nil {
			etag, err = files.ETag(ctx)
		}
		return s.Unmoved(etag) != was, err
	})
	if err != nil {
		return nil, err
	}
	for i, s := range stacks {
		if changed[i] {
			warnings = append(warnings, diag.Diagnostic{
				Severity: diag.Warning, Code: codes.StalePlan, Summary: "the state of stack " + s.ID() + " has changed since this plan",
				Detail: "the run can no longer be approved",
				Next:   "Ask the requester to run the command again, and review the new plan.",
			})
		}
	}
	return warnings, nil
}
