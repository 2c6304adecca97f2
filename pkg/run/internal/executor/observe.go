package executor

import (
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// maxObservations is how often a resource is read again in case its delete is in progress. The pauses add up to half a minute.
const maxObservations = 5

// changesExisting reports whether the call's next request may update or delete a resource. The polls of most providers do so too, because
// they send the remaining requests. A poll of Cloud Control's delete only reads, and a nested stack's run is recovered by itself.
func (c *providerCall) changesExisting(op runlog.Op) bool {
	creates := c.input.Creates() && !c.deleting
	onlyReads := c.byCloudControl && op.Handle != nil && c.input.Operation.Action == plan.ActionDelete
	return !creates && !onlyReads && !c.input.Nested()
}

// observe ends an update or a delete of a run that has lost its lock, without sending it again. A later run may have decided to keep the
// resource as it is. A delete has succeeded if the resource is gone. Any other outcome stays unknown.
func (e Executor) observe(ctx context.Context, o Invocation, c *providerCall, op runlog.Op) (runlog.Op, error) {
	if c.input.Operation.Action == plan.ActionUpdate {
		op.Masked = c.input.Secrets.Changed()
		return notRepeated(op), nil
	}
	_, err := c.provider.Read(ctx, c.request())
	for n := 0; n < maxObservations && !provider.IsNotFound(err) && !provider.IsUnsupported(err); n++ {
		if e.Clock.Sleep(ctx, time.Second<<n) == nil {
			_, err = c.provider.Read(ctx, c.request())
		}
	}
	switch {
	case ctx.Err() != nil:
		return op, interrupted(op, ctx.Err())
	case provider.IsNotFound(err) && c.deleting:
		op.Stage = retry.StageDeleted
		return failed(op, &provider.Error{Kind: provider.KindFailed, Message: "the run lost its lock after it had deleted the old resource"}), nil
	case provider.IsNotFound(err):
		return e.finishStage(ctx, o, c, op, provider.Progress{Done: true, PhysicalID: c.req.PhysicalID})
	}
	return notRepeated(op), nil
}

func notRepeated(op runlog.Op) runlog.Op {
	op.Status = runlog.OpSkipped
	op.Handle = nil
	op.Reason = runstore.ReasonNotRepeated
	return op
}
