package run

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// records returns the store of what each stack runs.
func (e *Engine) records() deployed.Store { return deployed.Store{States: e.states()} }

// startRecording begins to write what a stack runs after a run that has its result. The write overlaps with those that report the run's
// end, and wait returns its warnings. With --direct those happen in the background, and so does this one.
//
// A failure only warns, because views then mark the stack: the record no longer has the ETag of its state.
func (e *Engine) startRecording(ctx context.Context, h runlog.Header) (wait func() diag.Diagnostics) {
	var writing errgroup.Group
	write := func(ctx context.Context) error {
		err := e.records().Write(ctx, h)
		if err != nil {
			e.logger().WarnContext(ctx, "the record of what the stack runs was not updated", "run", h.RunID, "error", err)
		}
		return err
	}

	switch {
	case !deployed.Concerns(h):
	case e.Beside != nil:
		e.Beside(func() { _ = write(context.WithoutCancel(ctx)) })
	default:
		writing.Go(func() error { return write(ctx) })
	}

	return func() diag.Diagnostics {
		err := writing.Wait()
		if err == nil {
			return nil
		}
		return diag.Diagnostics{{
			Severity: diag.Warning, Code: "record_outdated", Stack: h.Stack.Name,
			Summary: "the record of what the stack runs was not updated", Detail: err.Error(),
			Next: "`slipway state list` and the board may name an earlier commit until the next deploy.",
		}}
	}
}
