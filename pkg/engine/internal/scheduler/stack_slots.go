package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// slotStillHeld reports whether a delete would empty a slot that another resource needs.
func (s *StackTurn) slotStillHeld(planned plan.Operation, deleted *state.Resource) bool {
	if undone, _ := s.File.Undone(planned); undone.Action == plan.ActionCreate && slices.Contains(s.File.SlotsHeld, planned.LogicalID) {
		return deleted != nil
	}
	return deleted != nil && planner.SlotStillHeld(s.Header.Stack.Region, s.working.Record, deleted, func(id string) bool {
		return s.stays(id, planned.Phase)
	})
}

// hiddenSlotStillHeld is slotStillHeld for a replacement that a rollback removes, if a NoEcho value hides its slots.
func (s *StackTurn) hiddenSlotStillHeld(ctx context.Context, planned plan.Operation, deleted *state.Resource) (bool, error) {
	id := planned.LogicalID
	if !planned.Role().RemovesReplacement() {
		return false, nil
	}

	successor := s.working.Record.Resources[id]
	return s.Sealing.SameHiddenSlots(ctx, s.Header.Stack,
		secrets.Entry{Resource: deleted, Secrets: s.working.SecretsOf(id, deleted)},
		secrets.Entry{Resource: successor, Secrets: s.working.SecretsOf(id, successor)})
}

// stays reports whether a phase of the run keeps the resource with a logical ID.
func (s *StackTurn) stays(id string, phase plan.Phase) bool {
	if phase == plan.PhaseRollback {
		id = operation.UndoID(id)
	}
	return s.byID[id].Action != plan.ActionDelete
}

// joinSlot ends a create without calling a provider if the stack already has an identical resource, such as a security group rule. It
// reports whether it did.
func (s *StackTurn) joinSlot(ctx context.Context, planned plan.Operation, in runstore.OperationInput) (bool, error) {
	if planned.Action != plan.ActionCreate || in.Secrets != nil || !slot.MayBeShared(planned.Type) {
		return false, nil
	}
	properties := in.Recordable()
	entry := planner.JoinSlot(s.Header.Stack.Region, s.working.Record, planned.Type, properties, s.Sealing.Sent(ctx, in, properties))
	if entry == nil {
		return false, nil
	}
	entry.Dependencies = in.Dependencies
	entry.DeletionPolicy = in.DeletionPolicy
	entry.UpdateReplacePolicy = in.UpdateReplacePolicy
	entry.SetConstructPath(in.Origin.ConstructPath)
	return true, s.end(ctx, planned, "", nil, entry)
}
