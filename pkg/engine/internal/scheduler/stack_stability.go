package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/stability"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// waitFor returns the wait mode of an operation that the planner has judged.
func (s *StackTurn) waitFor(planned plan.Operation) provider.WaitMode {
	return s.waitIn(s.Request.Options.Wait, planned)
}

// waitIn is waitFor in a run with the given mode.
func (s *StackTurn) waitIn(mode provider.WaitMode, planned plan.Operation) provider.WaitMode {
	return stability.ModeOf(mode, planned, func() bool {
		for _, on := range s.File.Dependencies {
			if slices.Contains(on, planned.LogicalID) {
				return true
			}
		}
		return len(s.File.Attributes[planned.LogicalID]) > 0
	})
}

// waitInRollback returns the wait mode of a rollback operation. A rollback ignores --no-wait, because it can't postpone a delete.
func (s *StackTurn) waitInRollback(planned plan.Operation) provider.WaitMode {
	if s.rollbackWaits == nil {
		s.rollbackWaits = s.judgeRollback()
	}
	if s.Request.Options.Wait == provider.WaitFull || s.rollbackWaits[stability.Node{Name: planned.ID}] {
		return provider.WaitFull
	}
	return provider.WaitDefault
}

func (s *StackTurn) judgeRollback() map[stability.Node]bool {
	stack := &stability.Stack{Operations: s.Current().Operations, Deployed: s.working.Record, Opaque: map[string]bool{}}
	stack.DropsImports = s.working.HasImportsOf(s.File.RevertedRuns(s.Header.RunID)...)
	for _, op := range stack.Operations {
		stack.Opaque[op.LogicalID] = resourcetype.IsStack(op.Type) // A nested stack plans its own rollback when its turn has come.
	}
	recorded := map[string][]string{}
	for id, r := range s.working.Record.Resources {
		recorded[id] = r.Dependencies
	}
	rollback := stability.Alone(provider.WaitDefault, stack, recorded, s.File.Dependencies)
	// A nested stack rolls itself back before its parent plans any delete. In the other rollbacks, the parent asks for the wait.
	rollback.CannotPostpone = s.Undo != nil && s.Header.IsNested()
	return rollback.Decide().Await
}

// takeOverWait turns an operation that would leave an unfinished resource as it is into an update that waits for it, unless --no-wait
// or watch skips that wait. It does the same for an awaited resource that an earlier run has left unstable.
func (s *StackTurn) takeOverWait(in *runstore.OperationInput, before *state.Resource) {
	awaited := in.Operation.Await || s.Request.Options.Wait == provider.WaitFull
	unseen := s.working.IsUnseen(in.Operation.LogicalID) && !slices.Contains(s.File.Stable, in.Operation.LogicalID)
	if unfinished.Of(before) == nil && (!awaited || !unseen) {
		return
	}
	in.Resend.Only = false // Its failure must not be tolerated.

	noWait := stability.UnfinishedMode(s.Request.Options.Wait, s.Request.Watch) == provider.WaitNone && !in.Operation.Await
	if in.Operation.Action != plan.ActionRecord || (noWait && unfinished.Skippable(before)) {
		return
	}

	in.Operation.Action = plan.ActionUpdate
	in.TakesOver = true
	in.Wait = provider.WaitFull
	if noWait {
		in.Wait = s.waitIn(provider.WaitNone, in.Operation)
	}
}
