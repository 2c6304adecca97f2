package task

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// This file refuses the edits of a state that an unfinished operation relies on. A deploy can fail because a resource was deleted outside
// Slipway, so the edits that repair this must not wait for a rollback or for a successful deploy.

// RequireIdle returns an error if an unfinished operation relies on the current state: a migration, a cdkd refactor, or a failed deploy
// that was not rolled back.
func (st *Stack) RequireIdle(ctx context.Context) error {
	return st.requireIdleFor(ctx, func(state.Segment) bool { return true })
}

// RequireRemovable is RequireIdle for the removal of some resources. A rollback skips a resource that has left the state, so only one that
// it would switch back or recreate is refused, and a nested stack with its own changes.
func (st *Stack) RequireRemovable(ctx context.Context, logicalIDs []string) error {
	return st.requireIdleFor(ctx, func(seg state.Segment) bool {
		return slices.ContainsFunc(seg.Operations, func(op state.CompletedOperation) bool {
			return slices.Contains(logicalIDs, op.LogicalID) && workingstate.NeededByRollback(op)
		})
	})
}

// RequireImportable is RequireIdle for an import of entries into the stack or one of its nested stacks. It refuses if a rollback could
// change or delete one of them, something that they depend on, or a stack that they are in.
func (st *Stack) RequireImportable(ctx context.Context, entries map[string]*state.Resource) error {
	needed := map[string]bool{}
	for _, r := range entries {
		for _, id := range r.Dependencies {
			needed[id] = true
		}
	}
	touches := func(op state.CompletedOperation) bool {
		if op.ChangeType == state.ChangeDelete && !op.DeletedFirst {
			return false // No rollback reverts a removal by the cleanup, so the import is the way back to a released store.
		}

		creates := op.PreviousState == nil || op.DeletedFirst || op.PreviousState.PhysicalID != op.PhysicalID
		return entries[op.LogicalID] != nil || (creates && (needed[op.LogicalID] || resourcetype.IsStack(op.ResourceType)))
	}
	mayHaveWritten := func(op state.FailedOperation) bool {
		return entries[op.LogicalID] != nil && op.AttemptedProperties != nil
	}
	return st.requireIdleFor(ctx, func(seg state.Segment) bool {
		return seg.InitialDeploy || slices.ContainsFunc(seg.Operations, touches) || slices.ContainsFunc(seg.FailedOperations, mayHaveWritten)
	})
}

// requireIdleFor is RequireIdle for an edit that matters only to the rollback of those failed deploys for which conflicts is true.
func (st *Stack) requireIdleFor(ctx context.Context, conflicts func(state.Segment) bool) error {
	if h := st.Working.Persisted.Handover(); h != nil {
		return h.Refusal(st.String(), diag.Error)
	}
	ctx = ahead.Read(ctx, st.session.Planner.Objects, st.Files().JournalKey())
	moving, err := st.Files().Refactoring(ctx)
	if err != nil {
		return err
	}
	if moving || len(st.Working.Record.Moves()) > 0 {
		return st.Refusal("move_unfinished", "", "resources of stack "+st.Name+" are being moved to or from another stack",
			"Run cdkd refactor again: it finishes the move.")
	}
	j, _, err := st.Files().LoadJournal(ctx)
	if state.IsNotFound(err) {
		return nil
	}
	unreverted := func(seg state.Segment) bool {
		return len(seg.Operations) > 0 && !st.Working.Obsolete(seg) && conflicts(seg)
	}
	if err != nil || !slices.ContainsFunc(j.Segments, unreverted) {
		return err
	}
	return st.Refusal(codes.RollbackPending, "", "a deploy of stack "+st.Name+" has failed and was not rolled back",
		"Deploy it again, or run ", diag.Slipway("rollback").On(addrs.Outermost(st.StackRef)), ".")
}
