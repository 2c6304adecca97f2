package run

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// records returns the store of what each stack runs.
func (e *Engine) records() deployed.Store { return deployed.Store{States: e.states()} }

// startRecording begins to write what a stack runs after a run that has its result. The write overlaps with those that report the run's
// end, and wait returns its warnings. With --direct those happen in the background, and so does this one: LateWarnings has its warnings.
func (e *Engine) startRecording(ctx context.Context, h runlog.Header) (wait func() diag.Diagnostics) {
	if !deployed.Concerns(h) {
		return func() diag.Diagnostics { return nil }
	}

	r := &recording{root: h.Root, done: make(chan struct{})}
	write := func(ctx context.Context) {
		defer close(r.done)
		r.warnings = e.writeRecord(ctx, h)
	}
	if e.Beside != nil {
		e.recordings.Store(h.RunID, r)
		e.Beside(func() { write(context.WithoutCancel(ctx)) })
		return func() diag.Diagnostics { return nil }
	}

	go write(ctx)
	return func() diag.Diagnostics {
		<-r.done
		return r.warnings
	}
}

// recording is the write of a record for a stack of the deployment root. warnings is set when done is closed.
type recording struct {
	root     string
	done     chan struct{}
	warnings diag.Diagnostics
}

// writeRecord only warns of a failure, because views then mark the stack: the record no longer has the ETag of its state.
func (e *Engine) writeRecord(ctx context.Context, h runlog.Header) diag.Diagnostics {
	err := e.records().Write(ctx, h)
	if err == nil {
		return nil
	}

	e.logger().WarnContext(ctx, "the record of what the stack runs was not updated", "run", h.RunID, "error", err)
	return diag.Diagnostics{deployed.NotUpdated(h.Stack, err)}
}

// LateWarnings waits for the records that this process writes in the background for an ended deployment, and returns their warnings in
// the order of the stacks. It returns each warning once.
func LateWarnings(ctx context.Context, e *Engine, root string) (warnings diag.Diagnostics, _ error) {
	for runID, value := range e.recordings.Range {
		r := value.(*recording)
		if r.root != root {
			continue
		}

		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-r.done:
		}
		e.recordings.Delete(runID)
		warnings = append(warnings, r.warnings...)
	}

	slices.SortFunc(warnings, func(a, b diag.Diagnostic) int { return cmp.Compare(a.Stack, b.Stack) })
	return slices.CompactFunc(warnings, diag.Diagnostic.Equal), nil
}
