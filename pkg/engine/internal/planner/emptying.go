package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// An emptier is a custom resource whose Delete removes the contents of a store (see physical.Empties). The scheduler decides whether it
// gets that Delete, in stack_emptying.go. This file makes the plan say the same, and keeps an emptier for as long as its store has to wait.

// EntryOf returns the entry of the resource that an operation deletes, or nil if there is none.
type EntryOf func(plan.Operation) *state.Resource

// StoreRemovals returns those of ops that delete an emptier's store in the given phase. A delete in a later phase is not due, because the
// run may still fail and roll back.
func StoreRemovals(emptier *state.Resource, phase plan.Phase, ops []plan.Operation, entryOf EntryOf) (found []plan.Operation) {
	storeType, _ := physical.StoreOf(emptier)
	for _, op := range ops {
		deletes := op.Action == plan.ActionDelete || (op.DeleteFirst && !op.Speculative)
		if deletes && op.Phase == phase && op.Type == storeType && physical.IsPart(emptier, entryOf(op)) {
			found = append(found, op)
		}
	}
	return found
}

// entriesIn returns the EntryOf for a deploy or a destroy.
func entriesIn(rec *state.Record, pending []state.OldHalf) EntryOf {
	return func(op plan.Operation) *state.Resource {
		for _, old := range pending {
			if op.Role().Old && old.LogicalID == op.LogicalID && old.Resource.PhysicalID == op.PhysicalID {
				return old.Resource
			}
		}
		return workingstate.Entry(rec, op.LogicalID)
	}
}

// emptierOf returns the entry of the emptier that an operation deletes, or nil if it deletes none.
func emptierOf(op plan.Operation, entryOf EntryOf) *state.Resource {
	if op.Action != plan.ActionDelete || !physical.MayEmpty(op.Type) {
		return nil
	}
	if r := entryOf(op); physical.Empties(r) {
		return r
	}
	return nil
}

// showEmptying marks the deletes of the emptiers whose stores stay. One that exists only to let its store be deleted gets no Delete. Any
// other one gets it, and loses data. The plan must still have the deletes that will be postponed.
func (p *Stack) showEmptying(entryOf EntryOf) {
	ops := p.file.Plan.Operations
	for _, op := range ops {
		emptier := emptierOf(op, entryOf)
		if emptier == nil || len(StoreRemovals(emptier, op.Phase, ops, entryOf)) > 0 {
			continue
		}
		leftover := ""
		if op.Role().Old {
			leftover = op.PhysicalID
		}
		for i := range p.View.Changes {
			change := &p.View.Changes[i]
			switch {
			case change.LogicalID != op.LogicalID || change.Leftover != leftover || change.Action != diff.ActionDelete:
			case physical.OnlyEmpties(emptier):
				_, store := physical.StoreOf(emptier)
				change.Retain = true
				change.HeldBy = cmp.Or(store, "its store")
			default:
				change.Stateful = true
			}
		}
	}
}

// markUnemptied marks the deletes of the buckets and repositories that nothing empties. A preview empties what it has created.
func (c *planning) markUnemptied() {
	ws := c.working
	if ws.Group.Preview || ws.Persisted == nil {
		return
	}
	unused := slices.Concat(
		collections.Map(slices.Concat(c.pending, ws.Cleanup), func(old state.OldHalf) *state.Resource { return old.Resource }),
		collections.Map(ws.Persisted.Orphans, func(o state.Orphan) *state.Resource { return o.Resource }),
	)
	for i, change := range c.plan.View.Changes {
		typeName := cmp.Or(change.OldType, change.Type)
		deletes := change.Action == diff.ActionDelete || change.Action == diff.ActionReplace || change.MayReplace
		if !deletes || change.Retain || !resourcetype.EmptiedBySDK(typeName) {
			continue
		}
		store := workingstate.Entry(ws.Persisted, change.LogicalID)
		if change.Leftover != "" {
			at := slices.IndexFunc(unused, func(r *state.Resource) bool { return r.ResourceType == typeName && r.PhysicalID == change.Leftover })
			if at < 0 {
				continue
			}
			store = unused[at]
		}
		if store == nil || !resourcetype.DeleteNeedsEmpty(store.ResourceType, store.ResolvedProperties()) {
			continue
		}
		all := slices.AppendSeq(slices.Clone(unused), maps.Values(ws.Persisted.Resources))
		c.plan.View.Changes[i].OnlyIfEmpty = !slices.ContainsFunc(all, func(r *state.Resource) bool { return physical.Empties(r) && physical.IsPart(r, store) })
	}
}

// waitingWith returns the IDs of the operations that have to wait if some deletes do. The dependencies of a resource stay as long as it
// does. So does the emptier of a store, and with it its handler.
func (c *comparison) waitingWith(deletes []plan.Operation) map[string]bool {
	whole := c.plan.file.Plan
	entryOf := entriesIn(c.working.Persisted, c.pending)
	ids := collections.Map(deletes, func(op plan.Operation) string { return op.ID })
	for {
		waiting := whole.WithDependents(ids)
		before := len(ids)
		for _, op := range whole.Operations {
			emptier := emptierOf(op, entryOf)
			if emptier == nil || waiting[op.ID] {
				continue
			}
			if slices.ContainsFunc(StoreRemovals(emptier, op.Phase, whole.Operations, entryOf), func(store plan.Operation) bool { return waiting[store.ID] }) {
				ids = append(ids, op.ID)
			}
		}
		if len(ids) == before {
			return waiting
		}
	}
}

// leaveEmptiers takes the deletes of the emptiers whose stores are postponed out of the plan that is shown, and warns of each.
func (p *Stack) leaveEmptiers(postponed []diff.Change) (warnings diag.Diagnostics) {
	entryOf := func(c diff.Change) *state.Resource {
		op := plan.Operation{ID: c.LogicalID, LogicalID: c.LogicalID, PhysicalID: c.Leftover}
		if c.Leftover != "" {
			op.ID = operation.OldID(op.ID)
		}
		return entriesIn(p.current, p.unused)(op)
	}
	p.View.Changes = slices.DeleteFunc(p.View.Changes, func(c diff.Change) bool {
		if c.Action != diff.ActionDelete || c.Retain || c.DeleteFirst || !physical.MayEmpty(c.Type) {
			return false
		}
		emptier := entryOf(c)
		if !physical.Empties(emptier) || !slices.ContainsFunc(postponed, func(store diff.Change) bool { return physical.IsPart(emptier, entryOf(store)) }) {
			return false
		}
		_, store := physical.StoreOf(emptier)
		warnings = append(warnings, diag.Diagnostic{
			Severity: diag.Warning, Code: "delete_postponed", Stack: p.View.Stack, LogicalID: c.LogicalID, Origin: c.Origin,
			Summary: c.Label(c.LogicalID) + " and the resources that it depends on are not deleted yet",
			Detail:  "it would empty " + store + ", whose delete is postponed",
			Next:    "The deploy that deletes " + store + " deletes them too.",
		})
		return true
	})
	return warnings
}
