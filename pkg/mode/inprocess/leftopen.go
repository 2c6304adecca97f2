package inprocess

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// awaitClose returns the header of a run whose execution has ended, once the run is closed.
//
// An execution that fails starts the recovery state machine, which closes the run. But that recovery may fail, and an execution that
// succeeds starts none, even if the write that closes its run was lost. If this process is not recovering anything, nobody would close
// the run, so awaitClose recovers it or returns an error.
func (p *Plane) awaitClose(ctx context.Context, runID string) (runlog.Header, error) {
	var idle, recovered bool
	for n := 1; ; n++ {
		h, err := p.Engine.Log.Header(ctx, runID)
		if err != nil || h.Status == runlog.StatusClosed {
			return h, err
		}
		// A process that has abandoned its runs recovers none, so return the reason instead.
		if p.Fresh != nil && !p.Fresh() {
			p.abandonRuns(suspension(janitorFunction))
		}
		if err := p.abandonCause(nil); err != nil {
			return h, fmt.Errorf("waiting for run %s: %w", runID, err)
		}
		if err := p.checkLocks(ctx, runID); err != nil {
			return h, err
		}
		switch {
		case recovered:
			return h, diag.Diagnostics{{
				Severity: diag.Error, Code: "recovery_failed", Summary: "run " + runID + " has ended, but its result is not stored",
				Next: "Run the command again. It recovers the run and continues.",
			}}
		case idle:
			p.notify("Recovering run " + runID + ", which has ended without storing its result.")
			err = p.executeRecovery(ctx, runID)
			recovered = true
		case n%10 == 0:
			// The header is read again after this check, because a recovery may have closed the run in between.
			idle, err = p.recoversNothing(ctx)
		default:
			err = clock.Real{}.Sleep(ctx, p.poll())
		}
		if err != nil {
			return h, err
		}
	}
}

// recoversNothing reports whether this process is not executing the recovery state machine.
func (p *Plane) recoversNothing(ctx context.Context) (bool, error) {
	running, err := p.executor.Store.List(ctx, asl.Query{Machine: recoveryMachine, Status: asl.StatusRunning, Holder: p.Holder.Name()})
	if err != nil {
		return false, fmt.Errorf("looking for a recovery: %w", p.abandonCause(err))
	}
	// The store still shows an execution as running if its end could not be written.
	return !slices.ContainsFunc(running, func(x asl.Execution) bool { return p.executor.Carries(x.ARN) }), nil
}
