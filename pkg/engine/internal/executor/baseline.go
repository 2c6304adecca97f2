package executor

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/drift"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// readBeforeUpdate reads a resource before its update. It records the properties that differ from its baseline, because after the update
// they would be indistinguishable from those that AWS changes as a side effect. It also records the values that a rollback restores.
//
// If the read is unnecessary or fails, the update still runs, and moves the baseline only for the properties that it writes.
func (e Executor) readBeforeUpdate(ctx context.Context, o Invocation, c *providerCall, op runlog.Op) (runlog.Op, error) {
	if c.before == nil || c.before.ObservedProperties == nil || (!c.input.Overwrites && !drift.MayHaveSideEffects(c.before, c.input.Recordable())) {
		return e.keepOverwritten(ctx, o, c, op, nil)
	}
	live, err := c.readCurrent(ctx)
	if err != nil {
		return e.keepOverwritten(ctx, o, c, op, nil)
	}
	op.Drifted = drift.Changed(c.req.Registered, c.before, live.Properties)
	op.Former = formerValues(c.req, live)
	return e.keepOverwritten(ctx, o, c, op, &live)
}

// readCurrent reads a resource that the call's update has not changed.
func (c *providerCall) readCurrent(ctx context.Context) (provider.Snapshot, error) {
	// A provider may read only the items that a request names, such as a role's inline policies. Those of the state exist now.
	reading := c.req
	reading.Properties = collections.Merge(c.req.Properties, c.req.Previous)
	return c.provider.Read(ctx, reading)
}

// recordBaseline sets the drift baseline of a resource that was just created or updated.
func recordBaseline(after, before *state.Resource, input runstore.OperationInput, op runlog.Op, p provider.Progress) {
	updates := before != nil && input.Operation.Action == plan.ActionUpdate
	mark := unfinished.Of(before)
	finishesCreate := mark != nil && mark.Create && before.ObservedProperties == nil

	drift.RecordCode(after, p.WrittenCode)

	switch {
	case op.Unfinished: // AWS is still changing the resource, so the read is not a baseline.
		after.ObservedProperties = nil
		if updates {
			after.ObservedProperties = before.ObservedProperties
		}
		return
	case updates && !finishesCreate:
		drift.AfterUpdate(input.Schema, before, after, op.Drifted, p.Unread)
	default:
		drift.AfterCreate(after, p.Unread)
	}
	if s := input.Substituted; s != nil {
		drift.RestoreBaseline(after, s.Entry, s.Properties)
	}
	if input.Wait == provider.WaitNone {
		// AWS may still be filling in properties, so one that is missing now is not known to be unset.
		after.SetBaseline(after.ObservedProperties, false, nil)
	}
}

// withheld returns the sorted names of the declared properties that a resource's baseline lacks. It returns none if there is no baseline.
func withheld(r *state.Resource) []string {
	isRead := func(name string) bool { return len(r.ObservedProperties) == 0 || r.ObservedProperties[name] != nil }
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Properties)), isRead)
}
