package inprocess

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Carrier starts a background process that executes a run by calling Carry. It returns a channel that is closed when that process exits.
type Carrier func(ctx context.Context, runID string) (ended <-chan struct{}, err error)

// Carry executes a detached run (one that continues in a background process), and returns when the run has ended. Only one process can
// start the run, because the name of its state machine execution is fixed in advance.
func (p *Plane) Carry(ctx context.Context, runID string) error {
	h, err := p.Engine.Log.Header(ctx, runID)
	if err != nil {
		return fmt.Errorf("reading the header of run %s: %w", runID, err)
	}
	if h.Status == runlog.StatusNew {
		if err := p.start(ctx, h); err != nil {
			return err
		}
	}
	_, err = p.Wait(ctx, runID)
	return err
}

func (p *Plane) start(ctx context.Context, h runlog.Header) error {
	if _, err := p.executor.Start(ctx, runMachine, h.Execution, []byte(`{"runId":"`+h.RunID+`"}`)); err != nil {
		return fmt.Errorf("starting run %s: %w", h.RunID, p.abandonCause(err))
	}
	return nil
}

// startDetached starts a background process for a run, and returns once that process is executing the run. If the current process dies
// before then, a later recovery may close the run as not started. A background process that comes up afterwards finds the run closed and
// does not execute it.
func (p *Plane) startDetached(ctx context.Context, h runlog.Header) error {
	if p.Carrier == nil {
		return diag.Errorf("the run can't be detached", "no background process is available").WithCode("detach_failed")
	}
	ended, err := p.Carrier(ctx, h.RunID)
	if err != nil {
		return fmt.Errorf("starting a process for run %s: %w", h.RunID, err)
	}
	for {
		// Read the run's status without the cache, because it is the background process that updates it.
		now, err := p.Engine.Log.UncachedHeader(ctx, h.RunID)
		if err != nil {
			return fmt.Errorf("reading the header of run %s: %w", h.RunID, err)
		}
		running, err := p.Running(ctx, h.Execution)
		if err != nil {
			return fmt.Errorf("asking for the execution of run %s: %w", h.RunID, err)
		}
		if running || now.Status != runlog.StatusNew {
			return nil
		}
		select {
		case <-ended:
			return errors.Join(
				diag.Errorf("the run was not started", "the background process for run "+h.RunID+" has ended; see its log").WithCode("detach_failed"),
				p.recoverRun(ctx, h.RunID))
		default:
		}
		if err := (clock.Real{}).Sleep(ctx, p.poll()); err != nil {
			return err
		}
	}
}
