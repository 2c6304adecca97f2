package executor

import (
	"cmp"
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A failed poll says nothing about the resource. It is repeated like any call whose outcome is unknown. This file ends such a wait, and
// leaves the resource unfinished.

// endUnansweredWait ends an operation whose poll is about to be repeated, if its stopping run waits no longer. Otherwise it makes sure
// that the next poll is due by then.
func (e Executor) endUnansweredWait(ctx context.Context, o Invocation, c *providerCall, op runlog.Op) (runlog.Op, error) {
	if !op.OnlyReads || op.Handle == nil {
		return op, nil
	}

	end, ends := c.endOfWait(o, op)
	switch {
	case ends && !e.Clock.Now().Before(end):
		return e.endWait(ctx, c, op, provider.Progress{})
	case ends && op.NotBefore.After(end):
		op.NotBefore = end
	}
	return op, nil
}

// markAfter returns the mark of the resource of an operation that ends with an error, or nil if that resource is not unfinished. perr may
// be nil. The PhysicalID of op must be the one that the provider has last reported.
func (c *providerCall) markAfter(op runlog.Op, perr *provider.Error) *provider.Unfinished {
	if perr == nil || c.input.Nested() {
		return nil
	}

	mark := perr.Unfinished
	if perr.Undecided && op.OnlyReads {
		mark = cmp.Or(mark, &provider.Unfinished{})
	}

	updates := c.input.Operation.Action == plan.ActionUpdate && c.before != nil
	creates := c.input.Creates() && !c.deleting
	// An error names only a resource that its operation has created.
	known := c.knowsCreated(op) || (perr.Unfinished != nil && perr.PhysicalID != "")
	if updates || (creates && known) {
		return mark
	}
	return nil
}

// keepCreated completes a create that has failed without a verdict on its resource. It is not retried, because a new attempt would create
// a second resource.
func (e Executor) keepCreated(ctx context.Context, c *providerCall, op runlog.Op, perr *provider.Error, mark provider.Unfinished) (runlog.Op, error) {
	op.PhysicalID = cmp.Or(perr.PhysicalID, op.PhysicalID)
	op.Young = false
	if retry.Due(op) {
		op.Error.Kind = provider.KindTimeout
	}
	return e.leaveUnfinished(ctx, c, op, mark, provider.Progress{Outstanding: *cmp.Or(perr.Outstanding, &provider.Outstanding{})})
}
