package statecmd

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// OwnedResource names a resource and the stack that owns it.
type OwnedResource = workingstate.Owner

// VisitOwned calls visit for each resource that the stacks of an account own. That includes orphans, pending deletions, and resources that
// a running or interrupted run has created but not yet saved. It reads the state of every stack in the account. If a state can't be read,
// it adds a warning and returns false.
func (s *Session) VisitOwned(ctx context.Context, account string, visit func(OwnedResource, *state.Resource)) (complete bool, err error) {
	unread, err := workingstate.VisitOwned(ctx, s.runner.Events.Log, s.Planner.States, account, visit)
	if err != nil {
		return false, err
	}
	complete = true
	for _, ref := range unread {
		if slices.ContainsFunc(s.opened, func(st *Stack) bool {
			return st.Account == account && st.Name == ref.Stack && partition.Region(st.Region) == ref.Region
		}) {
			continue // The task has opened this stack, and handles the damage itself.
		}
		s.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "owner_unchecked",
			Summary: "it could not be checked whether stack " + ref.Stack + " has these resources too", Detail: "its state can't be read",
		})
		complete = false
	}
	return complete, nil
}
