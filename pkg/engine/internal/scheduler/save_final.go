package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/ending"
	"github.com/slipway-cdk/slipway/pkg/plan"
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
// The last turn of a first deploy also saves what the end of the run would. It does so only where decisions are written in the background.
// There, the save at the end may also be stored before the last decision, so a recovery already expects that.
func (s *StackTurn) generation(ctx context.Context, next plan.Wave) state.Generation {
	if !s.Mode.Background || !s.endsFirstDeploy(next) {
		return s.File.Interim(s.working)
	}

	closer := ending.Closer{Writer: s.Writer, Sealing: s.Sealing}
	return closer.Anticipate(ctx, ending.FirstDeploy{Header: s.Header, Request: s.Request, File: s.File, Template: s.tmpl, Ops: s.Ops, Working: s.working})
}
