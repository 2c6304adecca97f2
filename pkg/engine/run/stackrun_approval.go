package run

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A stack's own run plans again. If that plan needs an approval which the deployment did not need for the stack, the stack's run requests
// one under its own ID. It waits without its lock, and is then held to the approved plan as a deployment is.

// checkWritesNothing closes a run in a dry run, if it goes without an approval only because it changes nothing. The error is
// *planner.Unapproved unless that succeeds without a write.
func (e stackRun) checkWritesNothing(ctx context.Context, h runlog.Header, req request.Request, file planner.File) error {
	if file.IfItWrites == nil {
		return nil
	}
	planned := file.IfItWrites.Views.Stack(h.Stack).Binding
	if _, idle := e.closer().Idle(ctx, h, req, file, planned.StateETag); !idle {
		return file.IfItWrites
	}
	return nil
}

// requestOwnApproval stores the plan to approve, releases the stack's lock and begins to wait.
func (e stackRun) requestOwnApproval(ctx context.Context, h runlog.Header, req request.Request, views runstore.PlanViews) (step.Step, error) {
	if err := runstore.PutOnce(ctx, e.Objects, runstore.ViewsKey(h.RunID), &views); err != nil {
		return step.Step{}, err
	}
	if err := e.unlock(ctx, h); err != nil {
		return step.Step{}, err
	}
	asked := e.newApproval(req, func(request.Stack) bool { return true })
	asked.Plans = views.Views
	asked.Warnings = views.Warnings
	asked.Stacks[0].Name = state.OutermostStack(h.Stack.Name) // the admission policy names no nested stacks
	if _, err := approval.Create(ctx, e.Objects, h.RunID, asked); err != nil {
		return step.Step{}, err
	}
	held, err := e.awaitOwnApproval(ctx, h, req)
	return *cmp.Or(held, openAgain(h)), err
}

// awaitOwnApproval returns nil unless a stack's run has requested an approval and does not have it. It adds the reviews to those of the
// deployment, which has the audit record.
func (e stackRun) awaitOwnApproval(ctx context.Context, h runlog.Header, req request.Request) (*step.Step, error) {
	if !planner.DemandsApproval(req) {
		return nil, nil
	}
	asked, err := approval.Read(ctx, e.Objects, h.RunID)
	if errors.Is(err, approval.ErrAbsent) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	_, err = approval.Update(ctx, e.Objects, e.Clock, h.Root, func(all approval.Request) ([]runlog.Review, error) {
		return slices.DeleteFunc(slices.Clone(asked.Reviews), func(own runlog.Review) bool {
			return slices.ContainsFunc(all.Reviews, func(r runlog.Review) bool {
				return r.Principal == own.Principal && r.At.Equal(own.At) && slices.Equal(r.Stacks, own.Stacks)
			})
		}), nil
	})
	if err != nil {
		return nil, err
	}
	root, err := e.Request(ctx, h.Root)
	if err != nil {
		return nil, err
	}
	return e.awaitApproval(ctx, &h, root, asked)
}

// copyLateReviews copies the reviews of the runs of its stacks into the header of a deployment that ends.
func (e deploymentRun) copyLateReviews(ctx context.Context, h *runlog.Header) error {
	if !e.mode().Admits || h.Decision == 0 {
		return nil
	}
	req, err := e.Request(ctx, h.RunID)
	if err != nil || !planner.DemandsApproval(req) {
		return err
	}
	return e.copyReviews(ctx, h)
}
