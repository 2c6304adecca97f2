package scheduler

import (
	"context"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// prepareForInUse tells a delete of a cleanup what to do if its resource, which may be nil, is in use. It names the way out at its first
// retry. If an earlier run has used up the retries, a deploy does not wait again. A destroy does, because it has nothing else to get to.
func (s *StackTurn) prepareForInUse(ctx context.Context, in *runstore.OperationInput, r *state.Resource) error {
	planned := in.Operation
	cleansUp := s.Header.Command == runlog.CommandDeploy && planned.Phase == plan.PhaseCleanup
	removesNested := s.Header.Command == runlog.CommandDestroy && s.Request.Stacks[0].Passed != nil && !nested.DestroysInRollback(s.Request)
	if r == nil || planned.Action != plan.ActionDelete || in.Nested() || (!cleansUp && !removesNested) {
		return nil
	}

	if !retry.WasInUse(s.Ops[planned.ID]) {
		name := planned.LogicalID
		if planned.Role().Old {
			name = r.PhysicalID
		}
		advice := diag.Say("If the delete can't succeed, cancel the run and run ", addrs.RemoveCommand(s.Header.Stack, name),
			", which leaves the resource in AWS.")
		in.InUseAdvice = advice.Plain
		in.InUseAdvised = advice.Advised
	}

	in.WaitedEarlier = s.working.DeleteIsExhausted(planned.LogicalID, r)
	if !in.WaitedEarlier || cleansUp {
		return nil
	}

	root, err := s.Runs.Header(ctx, s.Header.Root)
	in.WaitedEarlier = root.Command == runlog.CommandDeploy
	return err
}
