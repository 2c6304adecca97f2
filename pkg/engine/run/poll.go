package run

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/executor"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/scheduler"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// concurrentPolls is how many operations one invocation polls at once.
const concurrentPolls = 20

// polled is the provisioner's response to a payload with ProvisionInput.Polling.
type polled struct {
	step.Step
	// Ended has the status of each operation that has ended in this invocation, for the metrics.
	Ended []runlog.OpStatus `json:"ended,omitempty"`
}

// poll polls the operations that a stack's run waits for. It returns the wait before the next poll, or the step that requests the next
// decision if an operation no longer waits, the run is stopping or the planner is due. It is idempotent.
func (e *Engine) poll(ctx context.Context, in ProvisionInput) (polled, error) {
	h, err := e.runs().Header(ctx, in.RunID)
	if err != nil {
		return polled{}, err
	}
	series := *in.Polling
	if h.Status != runlog.StatusOpen || h.Epoch != in.Epoch || h.Decision >= series.Decision {
		return polled{}, fmt.Errorf("polling run %s: %w", h.RunID, runlog.ErrFenced)
	}

	// These reads overlap with those of the operations.
	var stopping bool
	var checking sync.WaitGroup
	checking.Go(func() { stopping = runstore.AnyExists(ctx, e.Objects, scheduler.StopKeys(h)) })
	defer checking.Wait()
	isStopping := func() bool {
		checking.Wait()
		return stopping
	}

	ops := make([]runlog.Op, len(series.Ops))
	pauses := make([]time.Duration, max(len(ops), 1))
	var polls errgroup.Group
	polls.SetLimit(concurrentPolls)
	for i := range ops {
		polls.Go(func() (err error) {
			ops[i], pauses[i], err = e.pollOperation(ctx, h, series.Ops[i], series.Since, isStopping)
			return err
		})
	}
	if err := polls.Wait(); err != nil {
		return polled{}, err
	}
	pause := slices.Min(pauses)
	series.Polls++
	series.Over = pause == 0 || e.Clock.Now().Add(pause).After(series.Until)
	out := polled{Step: step.Step{RunID: h.RunID, Kind: step.Next, Decision: series.Decision, Epoch: h.Epoch, Polling: &series}}
	if !series.Over {
		out.Kind = step.Wait
		out.Seconds = int((pause + time.Second - 1) / time.Second)
	}
	for _, op := range ops {
		if op.Status.Ended() {
			out.Ended = append(out.Ended, op.Status)
		}
	}
	return out, nil
}

// pollOperation polls one operation if that is due. It returns the pause before the next poll, or 0 if the operation needs the planner.
func (e *Engine) pollOperation(ctx context.Context, h runlog.Header, opID string, idleSince time.Time, isStopping func() bool) (runlog.Op, time.Duration, error) {
	op, err := e.Log.Op(ctx, h.RunID, opID)
	if err != nil {
		return op, 0, fmt.Errorf("reading %s of run %s: %w", opID, h.RunID, err)
	}
	if !scheduler.Stabilizing(op) || isStopping() {
		return op, 0, nil
	}
	input, err := e.itemInput(ctx, h.RunID, op.Wave, op.OpID)
	if err == nil && !op.NotBefore.After(e.Clock.Now()) {
		inv := executor.Invocation{RunID: h.RunID, Wave: op.Wave, Epoch: h.Epoch, RunStatus: runlog.StatusOpen, Slice: time.Second}
		op, err = e.executor().Poll(ctx, inv, input, op)
	}
	if err != nil || !scheduler.Stabilizing(op) {
		return op, 0, err
	}
	now := e.Clock.Now()
	pause := scheduler.PollPause(now.Sub(op.StartedAt), executor.UsualDuration(input, op), now.Sub(idleSince))
	return op, max(pause, op.NotBefore.Sub(now)), nil
}
