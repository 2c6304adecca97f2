package executor

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// observations says how often an outcome is looked for, in case the request is in progress. The pauses add up to half a minute.
var observations = backoff.Policy{First: time.Second, Attempts: 6}

// changesExisting reports whether the call's next request may update or delete a resource. The polls of most providers do so too, because
// they send the remaining requests. A poll of Cloud Control's delete only reads, and a nested stack's run is recovered by itself.
func (c *providerCall) changesExisting(op runlog.Op) bool {
	creates := c.input.Creates() && !c.deleting
	onlyReads := c.pollsCloudControlDelete(op)
	return !creates && !onlyReads && !c.input.Nested()
}

// pollsCloudControlDelete reports whether the call waits for a delete that Cloud Control has accepted. A delete that waits for an
// earlier request has a handle too, but its poll sends the delete.
func (c *providerCall) pollsCloudControlDelete(op runlog.Op) bool {
	return c.byCloudControl && op.Handle != nil && op.Handle.Passive && c.input.Operation.Action == plan.ActionDelete
}

// observe ends an update or a delete of a run that has lost its lock, without sending it again. A later run may have decided to keep the
// resource as it is. A delete has succeeded if the resource is gone, and an update if a handler has reported a replacement. Any other
// outcome stays unknown, and an update is then unfinished.
func (e Executor) observe(ctx context.Context, o Invocation, c *providerCall, op runlog.Op) (runlog.Op, error) {
	updates := c.input.Operation.Action == plan.ActionUpdate
	if updates && op.OnlyReads && c.before != nil && c.req.OwnStack == nil {
		return e.leaveUnfinished(ctx, c, stopped(op, reasonNotAwaited), provider.Unfinished{}, provider.Progress{})
	}

	var progress provider.Progress
	_ = observations.Poll(ctx, e.Clock, func() (final bool) { // The context is checked below.
		progress, final = c.outcome(ctx)
		return final
	})
	switch {
	case ctx.Err() != nil:
		return op, interrupted(op, ctx.Err())
	case updates && (!progress.Done || progress.PhysicalID == c.req.PhysicalID):
		// Even a successful update says nothing about the current properties, because a later run may have changed them.
		return cutOff(c, op)
	case !progress.Done:
		return notRepeated(op), nil
	case c.deleting:
		op.Stage = retry.StageDeleted
		return failed(op, &provider.Error{Kind: provider.KindFailed, Message: "the run lost its lock after it had deleted the old resource"}), nil
	}
	op.PhysicalID = progress.PhysicalID
	return e.finishStage(ctx, o, c, op, progress)
}

// outcome finds out, only by reading, whether the call's update or delete has succeeded. final is false if it may yet succeed.
func (c *providerCall) outcome(ctx context.Context) (progress provider.Progress, final bool) {
	req := c.request()
	updates := c.input.Operation.Action == plan.ActionUpdate
	if provider.IsCustom(req.Type) && req.OwnStack == nil {
		lookup := provider.Handle{Provider: customresource.DeleteLookup}
		if updates {
			lookup.Provider = customresource.UpdateLookup
		}
		progress, err := c.provider.Poll(ctx, req, lookup)
		if err != nil {
			return provider.Progress{}, provider.KindOf(err) == provider.KindFailed
		}
		return progress, progress.Done
	}
	if updates {
		return provider.Progress{}, true
	}
	_, err := c.provider.Read(ctx, req)
	gone := provider.IsNotFound(err)
	return provider.Progress{Done: gone, PhysicalID: req.PhysicalID}, gone || provider.IsUnsupported(err)
}

func notRepeated(op runlog.Op) runlog.Op {
	op.Status = runlog.OpSkipped
	op.Handle = nil
	op.Error = nil
	op.Reason = runstore.ReasonNotRepeated
	op.Code = codes.NotRepeated
	return op
}
