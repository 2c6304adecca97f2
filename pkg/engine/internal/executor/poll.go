package executor

import (
	"bytes"
	"context"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Poll polls an operation that AWS has accepted, outside of a wave. It first only peeks, which changes nothing and so needs no lease. If
// the operation is where it was, and waits for the same thing, Poll writes nothing, and returns it with the time of its next poll.
// Otherwise it calls Execute.
func (e Executor) Poll(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op) (runlog.Op, error) {
	input.Attempt = op.Attempt
	if op.Handle.Passive && op.Doubts == 0 {
		// Execute reports an error that persists.
		progress, err := e.peek(input.Acting(ctx, o.RunID), o, input, op)
		unmoved := err == nil && !progress.Done && progress.Handle != nil && bytes.Equal(progress.Handle.Data, op.Handle.Data)
		next := e.Clock.Now().Add(progress.RetryAfter)
		isInTime := input.Timeout == 0 || next.Before(e.timeoutAt(input, op))
		if unmoved && isInTime && (progress.Throttled || texts.Clip(progress.Waiting, maxWaiting) == op.Waiting) {
			op.NotBefore = next
			return op, nil
		}
	}
	return e.Execute(ctx, o, input)
}

func (e Executor) peek(ctx context.Context, o Invocation, input runstore.OperationInput, op runlog.Op) (provider.Progress, error) {
	ctx, cancel := context.WithTimeout(ctx, leaseSlack)
	defer cancel()
	req, before, err := requestOf(input, op)
	if err != nil {
		return provider.Progress{}, err
	}
	chosen, err := e.providerOf(input, op, before)
	if err != nil {
		return provider.Progress{}, err
	}
	req.OwnStack = chosen.ownStack
	req.Operation = runstore.IdempotencyToken(o.RunID, op.OpID, op.Action, 0)
	p, req, err := e.Sealing.ForOperation(o.RunID, op).Reveal(ctx, chosen.provider, input, req)
	if err != nil {
		return provider.Progress{}, err
	}
	if input.Operation.Action == plan.ActionDelete {
		req.FinalSnapshot = input.FinalSnapshot
	}
	if onlyAwaits(input, op, before) {
		req = awaitRequest(req)
	}
	req.Peek = true
	deleting := input.Operation.DeleteFirst && op.Stage == "" && before != nil
	return p.Poll(ctx, stageRequest(req, before, deleting, input.FinalSnapshot), *op.Handle)
}

// UsualDuration returns the median duration of an operation's current request. It uses the figure of the service's own API, which
// Cloud Control never beats.
func UsualDuration(input runstore.OperationInput, op runlog.Op) time.Duration {
	operation := "CREATE"
	switch {
	case input.Operation.Action == plan.ActionDelete, input.Operation.DeleteFirst && op.Stage == "":
		return resourcetype.UsualDuration(op.Type, "DELETE")
	case input.Operation.Action == plan.ActionUpdate:
		operation = "UPDATE"
	}
	if usable := resourcetype.UsualDuration(op.Type, "USABLE"); usable > 0 && input.Wait == provider.WaitNone {
		return usable
	}
	usual := resourcetype.UsualDuration(op.Type, operation)
	if input.Wait == provider.WaitFull {
		usual += resourcetype.UsualDuration(op.Type, "SETTLE")
	}
	return usual
}

// Patiently returns an invocation that waits until its operation's next poll is due, even if nothing can end its wave early. The
// scheduler includes an operation in a wave shortly before that. Polling it at once would only begin another such wave.
func (o Invocation) Patiently() Invocation {
	o.released = make(chan struct{})
	o.checkEvery = hostedCheckEvery
	return o
}
