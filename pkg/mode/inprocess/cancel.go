package inprocess

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Cancel requests the cancellation of a run. The process that executes the run sees the request within seconds. Cancel returns
// run.ErrEnded if there is nothing left to cancel. Cancel also recovers the run's deployment if its process has died, even if it returns
// run.ErrEnded. It gives the deployment up if its files are too damaged for that.
func (p *Plane) Cancel(ctx context.Context, runID, by string) error {
	ended := p.Engine.Cancel(ctx, runID, by)
	damaged := errors.Is(ended, objectstore.ErrNotFound) || format.IsRefused(ended)
	if ended != nil && !errors.Is(ended, run.ErrEnded) && !damaged {
		return ended
	}
	h, err := p.Engine.Log.Header(ctx, runID)
	if err != nil {
		return fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	if ended == nil && p.isBeingRecovered(ctx, h) {
		return nil // That recovery sees the request.
	}
	if failure := p.recoverDeployment(ctx, h); failure != nil {
		unknown, err := p.Engine.GiveUp(ctx, h.Root)
		for _, d := range unknown {
			p.notify(d, ". ", d.NextText())
		}
		return err
	}
	if ended != nil {
		return ended
	}
	return p.checkRecoverable(ctx, runID)
}

// isBeingRecovered reports whether a live process is recovering a run, its deployment, or one of its stacks.
func (p *Plane) isBeingRecovered(ctx context.Context, h runlog.Header) bool {
	running, _ := p.executor.Store.List(ctx, asl.Query{Machine: recoveryMachine, Status: asl.StatusRunning}) // A second recovery is only slow.
	return slices.ContainsFunc(running, func(x asl.Execution) bool {
		var in run.SettleInput
		if json.Unmarshal(x.Input, &in) != nil || !p.Holder.Alive(ctx, x.Holder) {
			return false
		}

		recovered, err := p.Log().Header(ctx, in.RunID)
		return err == nil && (in.RunID == h.RunID || in.RunID == h.Root || recovered.Root == h.RunID)
	})
}

// recoverDeployment recovers the dead runs of the deployment that a run belongs to. If the process died before it started a stack's run,
// it is the deployment that needs recovery.
func (p *Plane) recoverDeployment(ctx context.Context, of runlog.Header) error {
	return p.recoverDeadRuns(ctx, func(h runlog.Header) bool { return h.Root == of.Root }, false)
}

// conclude implements plane.Capabilities.Conclude.
func (p *Plane) conclude(ctx context.Context, runID string) (runs []runlog.Header, cancelled bool, err error) {
	if p.Announce != nil {
		if err := p.Announce(ctx); err != nil {
			return nil, false, err
		}
	}
	if err := p.recoverDeployment(ctx, runlog.Header{Root: runID}); err != nil {
		return nil, false, err
	}
	if err := p.checkRecoverable(ctx, runID); err != nil {
		return nil, false, err
	}
	if runs, err = p.Log().ListRuns(ctx, runlog.Filter{Root: runID}); err != nil {
		return nil, false, err
	}
	for i, h := range runs {
		if _, err := p.Engine.Settle(ctx, h.RunID); err != nil { // A closed run may still have its lock.
			return nil, false, err
		}
		if runs[i], err = p.Log().Header(ctx, h.RunID); err != nil {
			return nil, false, err
		}
		stop, err := p.Engine.Cancellation(ctx, h)
		if err != nil {
			return nil, false, err
		}
		cancelled = cancelled || stop != nil
	}
	return runs, cancelled, nil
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
	p.watchers.Add(1)
	defer p.watchers.Add(-1)

	for n := 0; ; n++ {
		h, err := p.Engine.Log.Header(ctx, runID)
		if err != nil {
			return fmt.Errorf("reading the header of run %s: %w", runID, err)
		}
		if h.Status == runlog.StatusClosed {
			return nil
		}
		if n%10 == 9 {
			if running, err := p.Running(ctx, h.Execution); err == nil && !running {
				if err := p.recoverDeployment(ctx, h); err != nil {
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
