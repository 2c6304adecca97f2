package inprocess

import (
	"context"
	"errors"
	"fmt"

	"github.com/slipway-cdk/slipway/pkg/clock"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// Carrier starts a background process that executes a run by calling Carry. It returns a channel that is closed when that process exits.
type Carrier func(ctx context.Context, runID string) (ended <-chan struct{}, err error)

// Carry carries a run that was submitted to be detached, and returns when it has ended. The execution is made by name,
// so that it is carried once, whoever else tries.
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
		return fmt.Errorf("starting run %s: %w", h.RunID, p.reason(err))
	}
	return nil
}

// handOver gives a run to a process of its own, and returns once that process carries it. Until then this process is
// the one that has submitted the run: if it dies before, the run is closed as one that was not started, and a carrier
// that comes late finds it closed.
func (p *Plane) handOver(ctx context.Context, h runlog.Header) error {
	if p.Carrier == nil {
		return diag.Errorf("the run can't be detached", "no background process is available")
	}
	ended, err := p.Carrier(ctx, h.RunID)
	if err != nil {
		return fmt.Errorf("starting a process for run %s: %w", h.RunID, err)
	}
	for {
		now, err := p.uncachedHeader(ctx, h.RunID) // another process writes it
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
				diag.Errorf("the run was not started", "the background process for run "+h.RunID+" has ended; see its log"),
				p.settle(ctx, h.RunID))
		default:
		}
		if err := (clock.Real{}).Sleep(ctx, p.poll()); err != nil {
			return err
		}
	}
}

// uncachedHeader reads a run's header past the cache of this process, in the same way as the engine.
func (p *Plane) uncachedHeader(ctx context.Context, runID string) (runlog.Header, error) {
	if p.Engine.UncachedHeader != nil {
		return p.Engine.UncachedHeader(ctx, runID)
	}
	return runlog.Standing(ctx, p.Engine.Log, runID)
}
