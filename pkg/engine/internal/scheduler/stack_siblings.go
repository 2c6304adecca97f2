package scheduler

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/retry"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Siblings are operations that change one parent, such as the methods of an API. AWS accepts one of their writes at a time, so a wave gives
// them all to one provisioner. Waves don't overlap, so no other provisioner of the stack writes to that parent meanwhile.

// siblingBatch is how many siblings end before their dependents end the wave. A wave costs about as much as three writes.
const siblingBatch = 8

// parentOf returns the key of the parent that an operation of the next wave changes, or "" if it has none.
func (s *StackTurn) parentOf(id string) string {
	if in, resolved := s.inputs[id]; resolved {
		return in.Parent()
	}
	planned := s.byID[id]
	if before := s.before(planned); before != nil {
		return resourcetype.ParentOf(planned.Type).Key(before.Properties)
	}
	return ""
}

// groupSiblings finds the siblings of a wave. It returns the other operations, which may be followed by a chain.
func (s *StackTurn) groupSiblings(next plan.Wave) (single []string) {
	s.siblings = map[string]runstore.Siblings{}
	s.writers = map[string]string{}
	byParent := map[string]runstore.Siblings{}
	for _, id := range slices.Concat(next.Poll, next.Start) {
		parent := s.parentOf(id)
		if parent == "" {
			continue
		}
		group := byParent[parent]
		if op, begun := s.Ops[id]; begun && !retry.Due(op) {
			group.Open = append(group.Open, id)
		} else {
			group.Queued = append(group.Queued, id)
		}
		byParent[parent] = group
	}
	grouped := map[string]bool{}
	for parent, group := range byParent {
		all := group.All()
		s.writers[parent] = all[0]
		if len(all) == 1 {
			continue
		}
		s.siblings[all[0]] = group
		for _, id := range all {
			grouped[id] = true
		}
	}
	return slices.DeleteFunc(slices.Concat(next.Start, next.Poll), func(id string) bool { return grouped[id] })
}

// claimParent reports whether the provisioner of head may write to the parent of a link, and then keeps the others from doing so. A parent
// that is not known yet comes from the chain itself.
func (s *StackTurn) claimParent(head, parent string) bool {
	if writer, taken := s.writers[parent]; taken {
		return writer == head
	}
	if parent != "" {
		s.writers[parent] = head
	}
	return true
}

// queued counts the siblings that may be left to a later wave.
func (s *StackTurn) queued() (n int) {
	for _, group := range s.siblings {
		n += len(group.Queued)
	}
	return n
}

// batched returns the plan from which the awaited groups of a wave are computed. It is the current plan, changed so that the dependents of
// siblings neither end the wave for each of them, nor wait for a long queue that they don't need.
//
// An operation that waits for a few siblings also waits for the rest of their batch. If it has the same kind of parent, it waits for the
// whole queue, because it would most likely only join it.
func (s *StackTurn) batched() plan.Plan {
	p := s.Current()
	if len(s.siblings) == 0 {
		return p
	}
	type place struct {
		head  string
		index int
	}
	places := map[string]place{}
	cleaning := false
	for head, group := range s.siblings {
		cleaning = s.byID[head].Phase == plan.PhaseCleanup
		for i, id := range group.Queued {
			places[id] = place{head, i}
		}
	}
	p.Operations = slices.Clone(p.Operations)
	for i := range p.Operations {
		op := &p.Operations[i]
		if cleaning {
			op.Phase = plan.PhaseForward // plan.Awaited leaves out the cleanup phase
		}
		needed := map[string][]int{}
		for _, id := range predecessors(*op) {
			if at, queued := places[id]; queued {
				needed[at.head] = append(needed[at.head], at.index)
			}
		}
		for head, indexes := range needed {
			queue := s.siblings[head].Queued
			switch {
			case resourcetype.ParentOf(op.Type) == resourcetype.ParentOf(s.byID[head].Type):
				op.After = slices.Concat(op.After, queue)
			case len(indexes) < siblingBatch:
				op.After = slices.Concat(op.After, queue[:min((slices.Max(indexes)/siblingBatch+1)*siblingBatch, len(queue))])
			}
		}
	}
	return p
}
