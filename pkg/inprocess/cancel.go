package inprocess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/run"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Cancel requests the cancellation of a run. The process that executes the run sees the request before the run's next step. Cancel returns
// run.ErrEnded if there is nothing left to cancel. Cancel also recovers any runs whose process has died, even if it returns run.ErrEnded.
func (p *Plane) Cancel(ctx context.Context, runID, by string) error {
	switch err := p.Engine.Cancel(ctx, runID, by); {
	case errors.Is(err, run.ErrEnded):
		return cmp.Or(p.recoverDeadRuns(ctx), err)
	case err != nil:
		return err
	}
	if err := p.recoverDeadRuns(ctx); err != nil {
		return err
	}
	return p.checkRecoverable(ctx, runID)
}

// checkRecoverable returns an error if a run is open, no process is executing it, and this process can't recover it.
func (p *Plane) checkRecoverable(ctx context.Context, runID string) error {
	cannot := p.recoverable(ctx, runID)
	if cannot == nil {
		return nil
	}
	dead, err := p.Engine.Dead(ctx)
	if err != nil || !slices.ContainsFunc(dead, func(h runlog.Header) bool { return h.RunID == runID }) {
		return err
	}
	return cannot
}

// waitOrRecover waits for the end of a run that another process executes. If that process dies, waitOrRecover recovers the run.
func (p *Plane) waitOrRecover(ctx context.Context, runID string) error {
	for n := 0; ; n++ {
		h, err := p.Engine.Log.Header(ctx, runID)
		if err != nil {
			return fmt.Errorf("reading the header of run %s: %w", runID, err)
		}
		if h.Status == runlog.StatusClosed {
			return nil
		}
		if n%10 == 9 {
			// Recover all runs whose process has died, not just this one. Each stack's run is started by a parent run that covers the whole
			// deploy. If the process died before it started this stack's run, it is the parent that needs recovery.
			if running, err := p.Running(ctx, h.Execution); err == nil && !running {
				if err := p.recoverDeadRuns(ctx); err != nil {
					return err
				}
				if err := p.checkRecoverable(ctx, runID); err != nil {
					return err
				}
			}
		}
		// Sleep on the real clock, even if this process has a simulated one. The process that executes the run works in real time.
		if err := (clock.Real{}).Sleep(ctx, 2*p.poll()); err != nil {
			return err
		}
	}
}

// ownsExecution reports whether the named state machine execution belongs to this process.
func (p *Plane) ownsExecution(ctx context.Context, name string) bool {
	if p.executor.Carries(runExecutions + name) {
		return true
	}
	x, err := p.executor.Describe(ctx, runExecutions+name)
	return err == nil && x.Holder == p.Holder.Name()
}
