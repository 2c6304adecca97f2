package task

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
	unread, err := s.VisitReadable(ctx, account, visit)
	s.NoteUnchecked(unread)
	return err == nil && len(unread) == 0, err
}

// VisitReadable is VisitOwned, but it returns the stacks that it can't read. It does not change the session.
func (s *Session) VisitReadable(ctx context.Context, account string, visit func(OwnedResource, *state.Resource)) (unread []state.Ref, _ error) {
	unread, err := workingstate.VisitOwned(ctx, s.runner.Events.Log, s.Planner.States, account, visit)

	// If the task has opened a stack, it handles the damage itself.
	return slices.DeleteFunc(unread, func(ref state.Ref) bool {
		return slices.ContainsFunc(s.opened, func(st *Stack) bool {
			return st.Account == account && st.Name == ref.Stack && partition.Region(st.Region) == ref.Region
		})
	}), err
}

// NoteUnchecked warns that the ownership check has skipped stacks whose state can't be read.
func (s *Session) NoteUnchecked(unread []state.Ref) {
	for _, ref := range unread {
		s.Note(diag.Diagnostic{
			Severity: diag.Warning, Code: "owner_unchecked",
			Summary: "it could not be checked whether stack " + ref.Stack + " has these resources too", Detail: "its state can't be read",
		})
	}
}
