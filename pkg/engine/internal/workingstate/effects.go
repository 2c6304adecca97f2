package workingstate

import (
	"reflect"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file says what an ended operation has done, for the scheduler and for the end of its run.

// HasChanged reports whether an operation has succeeded and changed a resource.
func HasChanged(op runlog.Op) bool {
	return op.Status == runlog.OpSucceeded && !runstore.Unchanged(op) && op.Action != plan.ActionRecord
}

// PolicyWritten returns when an operation changed the permissions of a role, or the zero time if it did not.
func PolicyWritten(planned plan.Operation, op runlog.Op) time.Time {
	permissions := func(entry runlog.Entry) (kept [5]any) {
		if r := runstore.Resource(entry); r != nil {
			for i, name := range []string{"Policies", "ManagedPolicyArns", "PermissionsBoundary", "PolicyDocument", "Roles"} {
				kept[i] = r.Properties[name]
			}
		}
		return kept
	}
	if !planned.HoldsPolicy() || !HasChanged(op) || planned.Action == plan.ActionDelete {
		return op.PolicyWritten
	}
	if planned.Action == plan.ActionUpdate && reflect.DeepEqual(permissions(op.Before), permissions(op.After)) {
		return time.Time{}
	}
	return op.FinishedAt
}

// WritesOf returns what an operation has written. For a nested stack, those are the writes of its run.
func WritesOf(op runlog.Op) provider.Writes {
	switch {
	case op.Kind != plan.KindResource || !HasChanged(op):
		return provider.Writes{}
	case op.ChildRun != "":
		return op.Writes
	case runstore.GrantsAccess(op.Type):
		return provider.Writes{Resource: op.FinishedAt, Access: op.FinishedAt}
	}
	return provider.Writes{Resource: op.FinishedAt}
}

// WritesInRollback reports whether an operation of a rollback has updated or created a resource.
func WritesInRollback(op runlog.Op) bool {
	removes := op.Action == plan.ActionDelete || op.Action == plan.ActionForget
	return op.Role().Undo && HasChanged(op) && !removes
}

// ReturnedTo returns the entry that an operation of a rollback was meant to bring back. It has the values that the readers know.
func ReturnedTo(op runlog.Op, ops map[string]runlog.Op) *state.Resource {
	id, _ := operation.CutUndo(op.OpID)
	if undone, reverts := ops[id]; reverts {
		return runstore.Resource(undone.Before)
	}
	return runstore.Resource(op.Before)
}

// LeftUnrestored reports whether an operation is a revert that has succeeded without restoring everything.
func LeftUnrestored(op runlog.Op) bool {
	return op.NotInForce != nil && op.Status == runlog.OpSucceeded && op.Role().Undo
}

// UnfinishedStacks returns the sorted logical IDs of the nested stacks that have failed without reverting their changes. It is never nil.
func UnfinishedStacks(ops map[string]runlog.Op) []string {
	ids := []string{}
	for _, op := range ops {
		if runstore.NestedUnfinished(op) {
			ids = append(ids, op.LogicalID)
		}
	}
	slices.Sort(ids)
	return ids
}
