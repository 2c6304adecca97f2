package plan

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/graph"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file orders a rollback as CloudFormation does: it reverts the updates, and then deletes what is new
// (UPDATE_ROLLBACK_COMPLETE_CLEANUP_IN_PROGRESS in
// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/view-stack-events.html). The CDK's handlers rely on that order. On a
// Delete, they read a tag to learn whether the deploy that added them has been reverted.
//
// Here, a revert is an operation that restores or recreates a resource. A removal deletes a resource or takes it out of the state.

// arrange orders the operations of a rollback. Each run gets two passes, and a later run comes first. The first pass has the reverts,
// dependencies first. The second has the removals, dependents first. A removal that a revert has to wait for moves to the first pass.
//
// A failure blocks only the deletes of what its resource uses, and the operations that need a resource which it should have recreated.
// The dependency graph must have no cycle. conflicts has the nodes of the merged groups that can't be ordered in all of their runs.
func arrange(undos []*revertGroup, order *graph.Graph, types schema.Registered) (ops []Operation, conflicts []string) {
	byNode := map[string][]*revertGroup{}
	for _, u := range undos {
		byNode[u.node] = append(byNode[u.node], u)
	}
	for _, list := range byNode {
		slices.SortStableFunc(list, func(a, b *revertGroup) int { return b.segment - a.segment })
		for i, u := range list[1:] {
			u.follows = []string{list[i].last().ID}
			u.first().DependsOn = appendNew(u.first().DependsOn, list[i].last().ID)
		}
	}
	for _, u := range undos {
		orderRemoval(u, order, byNode)
		orderRecreation(u, order, byNode)
	}
	for _, u := range undos {
		ops = append(ops, u.ops...)
	}
	ops = orderRestores(undos, ops)

	// The remaining constraints give way if they would close a cycle, so the more important ones come first.
	s := sequenceOf(ops)
	conflicts = orderAcrossRuns(s, undos, order, byNode)
	freeNeeded(s, undos, types)
	for _, u := range undos {
		orderRevert(s, u, dependenciesOf(u.to), byNode)
	}
	for _, u := range undos {
		orderRevert(s, u, order.Dependencies(u.node), byNode)
	}
	for _, u := range undos {
		if !u.last().removes() {
			continue
		}
		// A new resource may need this one until it is deleted, also through a resource that has been reverted.
		for _, d := range dependents(order, u, byNode, u.reaches, func(d *revertGroup) bool { return d.last().removes() }) {
			s.prefer(d.last().ID, u.last().ID)
		}
	}
	assignPasses(s, undos)
	return ops, conflicts
}

// notOlder reports whether d belongs to the run of u or to a later one. reaches also accepts a group that is only ordered there.
func (u *revertGroup) notOlder(d *revertGroup) bool { return d.segment >= u.segment }
func (u *revertGroup) reaches(d *revertGroup) bool  { return d.newest >= u.segment }

func anyGroup(*revertGroup) bool { return true }

// orderAcrossRuns adds what orderRemoval and orderRecreation leave out: the waits of a later run's operation for one of an earlier run.
// Only those can close a cycle. It returns the nodes of the merged groups for which they would.
func orderAcrossRuns(s sequence, undos []*revertGroup, order *graph.Graph, byNode map[string][]*revertGroup) (conflicts []string) {
	require := func(first, then *Operation, spanning *revertGroup) {
		if spanning.merged && s.waitsFor(first.ID, then.ID, map[string]bool{}) {
			conflicts = append(conflicts, spanning.node)
		}
		s.require(first.ID, then.ID)
	}

	for _, u := range undos {
		for _, id := range dependenciesOf(u.to) {
			for _, d := range byNode[id] {
				if d.recreates() && d.segment >= u.oldest && d.segment < u.segment {
					require(d.first(), u.first(), u)
				}
			}
		}
	}

	for _, u := range undos {
		if !u.last().removes() {
			continue
		}
		for _, d := range dependents(order, u, byNode, u.reaches, anyGroup) {
			if !u.notOlder(d) {
				require(d.last(), u.last(), d)
			}
		}
	}
	return conflicts
}

// removes reports whether an operation of a rollback is a removal. The rollback of a nested stack counts as one, because it may delete
// resources that the parent uses until it is reverted.
func (op *Operation) removes() bool {
	return op.Action == ActionDelete || op.Action == ActionForget || (resourcetype.IsStack(op.Type) && op.Action == ActionUpdate)
}

// orderRemoval lets the delete in u wait for the success of the operations on the resources that use it.
func orderRemoval(u *revertGroup, order *graph.Graph, byNode map[string][]*revertGroup) {
	last := u.last()
	if last.removes() {
		for _, d := range dependents(order, u, byNode, u.notOlder, anyGroup) {
			if last.Action == ActionForget || d.allowsDependencyDeletes {
				last.After = appendNew(last.After, d.last().ID)
			} else {
				last.DependsOn = appendNew(last.DependsOn, d.last().ID)
			}
		}
	}
	if len(u.ops) == 2 {
		last.DependsOn = appendNew(last.DependsOn, u.first().ID)
	}
}

// orderRecreation lets the dependents of a resource that u recreates wait for it.
func orderRecreation(u *revertGroup, order *graph.Graph, byNode map[string][]*revertGroup) {
	if !u.recreates() {
		return
	}
	for _, id := range order.Dependents(u.node) {
		i := slices.IndexFunc(byNode[id], func(d *revertGroup) bool { return d.segment <= u.segment })
		if i < 0 {
			continue
		}
		// The pass of a removal follows anyway, unless a revert needs the removal first.
		if op := byNode[id][i].first(); op.Action != ActionDelete && op.Action != ActionForget {
			op.DependsOn = appendNew(op.DependsOn, u.first().ID)
		}
	}
}

// orderRevert lets the revert in u wait for the reverts of some dependencies in its own runs and in later ones.
func orderRevert(s sequence, u *revertGroup, dependencies []string, byNode map[string][]*revertGroup) {
	if u.first().removes() {
		return
	}
	for _, id := range dependencies {
		for _, d := range byNode[id] {
			if d.segment >= u.oldest && !d.first().removes() {
				s.prefer(d.first().ID, u.first().ID)
			}
		}
	}
}

// freeNeeded lets each revert wait for the deletes of the resources that hold something which it needs.
func freeNeeded(s sequence, undos []*revertGroup, types schema.Registered) {
	holders := map[string][]*revertGroup{}
	for _, u := range undos {
		if u.last().Action == ActionDelete {
			for _, what := range heldBy(u.from, types) {
				holders[what] = append(holders[what], u)
			}
		}
	}
	for _, u := range undos {
		if u.first().removes() {
			continue
		}
		var has []string
		if !u.recreates() {
			has = heldBy(u.from, types)
		}
		for _, what := range heldBy(u.to, types) {
			if slices.Contains(has, what) {
				continue
			}
			for _, holder := range holders[what] {
				if holder.newest >= u.oldest {
					s.prefer(holder.last().ID, u.first().ID)
				}
			}
		}
	}
}

// heldBy returns a key for each thing that no other resource can have while r has it: its custom name, its slots and its contested value.
// r may be nil.
func heldBy(r *state.Resource, types schema.Registered) (keys []string) {
	if r == nil {
		return nil
	}
	t, _ := types.Lookup(r.ResourceType)
	sent := r.ResolvedProperties()
	if _, name := diff.FixedName(t, sent); name != "" {
		keys = append(keys, "name "+resourcetype.Canonical(r.ResourceType)+name)
	}
	for _, held := range slices.Concat(slot.Of("", r.ResourceType, sent), slot.Inline("", r.ResourceType, r.PhysicalID, sent)) {
		keys = append(keys, "slot "+held.Key)
	}
	if value, known := jsonvalue.FormatScalar(sent[resourcetype.Of(r.ResourceType).Contested]); known {
		keys = append(keys, "value "+r.ResourceType+" "+value)
	}
	return keys
}

// assignPasses sets the Pass of each operation. What a revert waits for moves forward to the pass of that revert. A removal
// that waits for a later pass is delayed instead, as Operation.Pass says.
func assignPasses(s sequence, undos []*revertGroup) {
	newest := 0
	for _, u := range undos {
		newest = max(newest, u.newest)
	}
	var ids []string
	for _, u := range undos {
		reverts := 2 * (newest - u.segment)
		if u.first().Action == ActionUpdate && !u.first().removes() {
			reverts = 2 * (newest - u.newest)
		}
		group := slices.Clone(u.ops)
		if u.clears != nil {
			group = append(group, *u.clears)
		}
		for _, op := range group {
			ids = append(ids, op.ID)
			s[op.ID].Pass = reverts
			if op.removes() {
				s[op.ID].Pass++
			}
		}
	}
	var advance func(op *Operation)
	advance = func(op *Operation) {
		for _, id := range slices.Concat(op.DependsOn, op.After) {
			if before := s[id]; before != nil && before.Pass > op.Pass {
				before.Pass = op.Pass
				advance(before)
			}
		}
	}
	for _, id := range ids {
		if !s[id].removes() {
			advance(s[id])
		}
	}
}

// dependents returns the rollback steps that u must wait for, because their resources depend on u's resource. It returns at most one step
// for each such resource.
//
// A resource has several steps if several runs changed it. Only the steps that counts accepts matter, and dependents returns the one
// that executes last. If a resource has no such step, or wanted rejects it, the search continues with the resources that depend on it.
func dependents(order *graph.Graph, u *revertGroup, byNode map[string][]*revertGroup, counts, wanted func(*revertGroup) bool) []*revertGroup {
	var out []*revertGroup
	seen := map[string]bool{u.node: true}
	var visit func(node string)
	visit = func(node string) {
		for _, id := range order.Dependents(node) {
			if seen[id] {
				continue
			}
			seen[id] = true
			var last *revertGroup
			for _, d := range byNode[id] {
				if counts(d) {
					last = d
				}
			}
			if last == nil || !wanted(last) {
				visit(id)
				continue
			}
			out = append(out, last)
		}
	}
	visit(u.node)
	return out
}
