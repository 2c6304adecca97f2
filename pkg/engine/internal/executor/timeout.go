package executor

import (
	"context"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// A provider that has a time limit of its own takes the user's from provider.Request.Limit. This file applies the user's limit to the
// others: Cloud Control and the sandbox. AWS goes on with such an operation, so it ends as one that a forced unlock has given up.

// timeoutAt returns when an attempt reaches the user's limit.
func (e Executor) timeoutAt(input runstore.OperationInput, op runlog.Op) time.Time {
	return op.StartedAt.Add(clock.Wall(e.Clock)(input.Timeout))
}

// mayTimeOut reports whether the user's limit applies to an operation in progress. It does not while the state could not record what the
// operation leaves, as for a create whose resource is not known yet.
func (c *providerCall) mayTimeOut(op runlog.Op, progress provider.Progress) bool {
	hasOwnLimit := !progress.Outstanding.Deadline.IsZero() || op.Leaves != "" || provider.IsCustom(op.Type)
	if c.input.Timeout == 0 || hasOwnLimit || c.req.Undoing || c.input.Nested() || c.req.OwnStack != nil || c.deleting {
		return false
	}
	return !c.input.Creates() || c.knowsCreated(op)
}

// timeOut fails an operation that has reached the user's limit.
func (e Executor) timeOut(ctx context.Context, c *providerCall, op runlog.Op, progress provider.Progress) (runlog.Op, error) {
	mark := provider.Unfinished{}
	if !op.OnlyReads {
		mark = provider.Unfinished{Partial: true, Request: openRequest(op)}
	}

	op.Young = false
	op = failed(op, &provider.Error{
		Kind: provider.KindTimeout, Code: "ResourceTimeout",
		Message: fmt.Sprintf("the operation has not finished within the resource timeout of %s, and AWS may still complete it", c.input.Timeout),
	})
	if c.input.Operation.Action == plan.ActionDelete {
		return op, nil
	}
	return e.leaveUnfinished(ctx, c, op, mark, progress)
}
