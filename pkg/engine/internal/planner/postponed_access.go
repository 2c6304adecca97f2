package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A deploy that postpones the removal of access for an unstable resource ends as PARTIAL. This file finds those deletes.
//
// A delete that waits for a reader in another stack does not count. That reader can only let go in a later deploy, which a pipeline would
// never start after a PARTIAL.

// markAccess sets PendingDeletion.Access. postponed has the operations of File.Pending, in the same order.
func (c *comparison) markAccess(ctx context.Context, postponed []plan.Operation) (err error) {
	for i, op := range postponed {
		pending := &c.plan.file.Pending[i]
		if op.Action != plan.ActionDelete || len(pending.Services()) == 0 {
			continue
		}

		if pending.Access, err = c.grantsAccess(ctx, c.stack.State(), op.LogicalID, c.deletedBy(op)); err != nil {
			return err
		}
	}
	return nil
}

// deletedBy returns the entry of the resource that an operation of the cleanup deletes, or nil.
func (c *comparison) deletedBy(op plan.Operation) *state.Resource {
	for _, old := range c.working.Cleanup {
		if op.Role().Old && old.LogicalID == op.LogicalID && old.Resource.PhysicalID == op.PhysicalID {
			return old.Resource
		}
	}
	return workingstate.Entry(c.working.Record, op.LogicalID)
}

// grantsAccess reports whether the delete of a stack's resource removes access. For a nested stack, it reads the states below.
func (c *comparison) grantsAccess(ctx context.Context, stack addrs.StateAddress, logicalID string, r *state.Resource) (bool, error) {
	if r == nil || !workingstate.IsNested(r) {
		return diff.GrantsAccess(r), nil
	}

	at := nested.StateOf(stack, logicalID)
	rec, err := c.States.Of(at).Look(ctx)
	if state.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		if diff.Retained(rec.Resources[id].DeletionPolicy) {
			continue
		}
		if grants, err := c.grantsAccess(ctx, at, id, rec.Resources[id]); grants || err != nil {
			return grants, err
		}
	}
	return false, nil
}

// keepsAccess reports whether the plan postpones the removal of access.
func (f File) keepsAccess() bool {
	return slices.ContainsFunc(f.Pending, func(d PendingDeletion) bool { return d.Access })
}
