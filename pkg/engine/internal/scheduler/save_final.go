package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// endsFirstDeploy reports whether the turn is the last one of a stack's first deploy, and every operation has succeeded.
func (s *StackTurn) endsFirstDeploy(next plan.Wave) bool {
	deploys := s.Header.Command == runlog.CommandDeploy && s.Undo == nil && s.Stop == nil
	failed := func(planned plan.Operation) bool { return s.Ops[planned.ID].Status != runlog.OpSucceeded }
	return next.Done && deploys && s.File.Initial && !slices.ContainsFunc(s.File.Plan.Operations, failed)
}

// generation returns what the sidecar stores about the state that the turn saves.
//
// At the end of a first deploy, it also puts the outputs and the settings into the working state, so that Closer has nothing left to save.
// They replace nothing that a rollback would need. It does so only where decisions are written in the background. There, Closer's save may
// also be stored before the last decision, so a recovery already expects that.
func (s *StackTurn) generation(ctx context.Context, next plan.Wave) state.Generation {
	if !s.Mode.Background || !s.endsFirstDeploy(next) {
		return s.File.Interim(s.working)
	}

	// Closer reports the errors and the warnings, and publishes the secret outputs.
	h := s.Header
	h.Diagnostics = nil
	d := &finishedDeploy{
		Closer: Closer{StateWriter: s.Writer, Sealing: s.Sealing},
		header: &h, req: s.Request, stack: s.Request.Stacks[0], file: s.File, template: s.tmpl, ops: s.Ops, ws: s.working,
	}
	in, set, hidden, err := d.evaluateOutputs(ctx)
	if err != nil || len(hidden) > 0 || len(set.Failed) > 0 {
		return s.File.Interim(s.working)
	}
	d.warnOfMadeUp(ctx, &h, d.stack.Role, d.file, d.ops, in, set.Changes)
	outputs, warnings := diff.Carry(in, set)
	if len(h.Diagnostics) > 0 || len(warnings) > 0 {
		return s.File.Interim(s.working)
	}

	d.outputs = outputs
	d.exports = outputExports(set, s.working.Persisted, outputs)
	d.recordOutputs(ctx)
	d.recordPaths()
	return d.recordSettings()
}
