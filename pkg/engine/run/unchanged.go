package run

import (
	"context"
	"errors"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// endUnchanged ends a deploy that has nothing to do and nothing to write, without taking the lock. It does so only if no other run holds
// the lock or waits for it. It ignores problems, because the normal path finds and reports them under the lock, and then returns h as it
// is. reads may have the stack's files from the deployment's plan. They count only if the state is still the same, and so does
// that plan itself.
func (e stackRun) endUnchanged(ctx context.Context, h runlog.Header, req request.Request, reads *planner.Reads) (runlog.Header, error) {
	if !req.Stacks[0].Unchanged || h.Waiting.Kind() == runlog.ForApproval {
		return h, nil
	}
	ended := h
	ended.StartedAt = e.Clock.Now().UTC()
	files := e.states().Of(h.State())
	checking := files.AheadOfUpdate(files.AheadOfIdle(reads.In(ctx)))
	checking = e.records().Ahead(checking, h.Stack)
	waitForRole := e.prefetchRole(ctx, h.RunID, req.Stacks[0])
	free := e.locker().Free(ctx, lock.RunOf(h))
	waitForRole()
	if !free {
		return h, nil
	}
	etag, readErr := files.ETag(checking)
	planning := e.planner().Reusing(invocationOf(ctx).planOfUnchanged(h.RunID))
	file, diags, planErr := planning.Run(checking, ended, req)
	if errors.Join(readErr, planErr) != nil || diags.HasErrors() || !file.Idle() {
		return h, nil
	}
	file.Warnings = diags
	ended, ok := e.closer().Idle(checking, ended, req, file, etag)
	if !ok {
		return h, nil
	}
	// If the record can't be read now, its write finds out why.
	record, recordETag, err := e.records().Current(checking, h.Stack)
	ended.Footprint.RecordETag = recordETag
	ended.Footprint.Unlocked = true
	if err == nil {
		e.closer().VersionOfIdle(checking, &ended, req, file, record)
	}
	e.reportPlan(ctx, ended, file)
	return e.closeHeader(checking, ended, runlog.ResultSucceeded)
}

// endUnchangedStack ends the run of an unchanged stack in a turn of its deployment. It returns a closed header if the run needs no
// execution.
func (e deploymentRun) endUnchangedStack(ctx context.Context, h runlog.Header, reads *planner.Reads) (runlog.Header, error) {
	switch {
	case h.Result == runlog.ResultSucceeded && h.Epoch == 0:
		return e.closeHeader(ctx, h, h.Result) // An earlier attempt at this turn has ended it.
	case h.Status != runlog.StatusNew || h.Result != "" || h.Waiting != nil:
		return runlog.Header{}, nil // A duplicate invocation has started it.
	}
	var req request.Request
	if err := runstore.Get(ctx, e.Objects, runstore.RequestKey(h.RunID), &req); err != nil {
		return h, err
	}
	e.events().Write(ctx, runstore.RunEvent(h, 0, runlog.RunStarted))
	return stackRun(e).endUnchanged(ctx, h, req, reads)
}
