package scheduler

import (
	"context"
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// maxStrikes is how many times an operation may be sent to a function that records no result for it.
const maxStrikes = 5

// Strike counts a strike against each operation of the last wave whose function could not be invoked or crashed. It fails an operation
// after maxStrikes strikes, because the run would otherwise never end. An operation that was throttled, or was not in the wave, keeps its
// count.
func (t *Turn) Strike(ctx context.Context, byID map[string]plan.Operation) error {
	for id, n := range t.Last.Strikes {
		if op := t.Ops[id]; op.ChildRun == "" && !op.Status.Ended() {
			t.Decision.Strikes[id] = n
		}
	}
	for _, item := range t.Last.Step.Items {
		t.forgiveStart(item)
		if t.Throttled[item.Op] {
			continue
		}
		delete(t.Decision.Strikes, item.Op)
		op, known := t.Ops[item.Op]
		planned, ok := byID[item.Op]
		if !ok || item.Kind == plan.KindStack || known && !t.struck(op) {
			continue
		}
		n := t.Last.Strikes[item.Op] + 1
		t.Decision.Strikes[item.Op] = n
		if n < maxStrikes {
			continue
		}
		if !known {
			op = t.Ended(planned, runlog.OpFailed, "")
		}
		if err := t.giveUp(ctx, op, n, known); err != nil {
			return err
		}
	}
	return nil
}

// struck reports whether an unfinished operation's function never wrote it in the last wave, or did not release its lease.
func (t *Turn) struck(op runlog.Op) bool {
	return !op.Status.Ended() && (op.Wave < t.Number-1 || op.Lease.Holder != "")
}

// giveUp fails an operation that has reached maxStrikes.
func (t *Turn) giveUp(ctx context.Context, op runlog.Op, times int, begun bool) error {
	op.Status, op.FinishedAt, op.Lease = runlog.OpFailed, t.Clock.Now(), runlog.Lease{}
	op.Error = &runlog.OpError{
		Kind: provider.KindFailed, Code: runstore.CodeNotInvoked,
		Message: "the function for this operation ended " + strconv.Itoa(times) + " times without recording anything; see its log",
	}
	if begun {
		op.Error.Code = "Abandoned"
		op.Error.Message = "the function for this operation died " + strconv.Itoa(times) +
			" times in the middle of it; see its log, and look in AWS for what it has created"
	}
	if err := t.Put(ctx, op); err != nil {
		return err
	}
	event := runlog.OpFail
	if op.Kind == plan.KindAsset {
		event = runlog.AssetFailed
	}
	t.Events.Operation(ctx, t.Header.RunID, t.About(), t.Ops[op.OpID], event)
	return nil
}
