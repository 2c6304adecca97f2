package plan

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/operation"
)

// withEarlyDeletes adds the deletes of the changes with DeletedBefore to the forward operations.
func withEarlyDeletes(ops []Operation, in Input) []Operation {
	early := slices.DeleteFunc(slices.Clone(in.Changes), func(c diff.Change) bool { return len(c.DeletedBefore) == 0 })
	if len(early) == 0 {
		return ops
	}
	var deletes []Operation
	for _, c := range early {
		was := in.Record.Resources[c.LogicalID]
		op := removal(c.LogicalID, was.ResourceType, c.DeletionPolicy, false, in.Record)
		if c.Action == diff.ActionReplace {
			op.Policy = c.UpdateReplacePolicy
		}
		op.ID = operation.FirstID(op.ID)
		op.Kind = KindResource
		op.Phase = PhaseForward
		deletes = append(deletes, op)
	}
	ops = append(deletes, ops...)
	s := sequenceOf(ops)
	for _, c := range early {
		id := operation.FirstID(c.LogicalID)
		s.require(id, c.LogicalID)
		for _, other := range c.DeletedBefore {
			s.require(id, operation.FirstID(other))
			s.require(id, other)
		}
		for _, used := range in.Record.Resources[c.LogicalID].Dependencies {
			s.require(id, operation.FirstID(used))
		}
	}
	// A part stays for as long as its whole has to wait for something else.
	for _, c := range early {
		if whole := s[c.DeletedBefore[0]]; whole != nil && whole.DeleteFirst {
			for _, needed := range whole.DependsOn {
				if !operation.RoleOf(needed).First {
					s.require(needed, operation.FirstID(c.LogicalID))
				}
			}
		}
	}
	return ops
}

// orderRestores completes the order of a rollback that deletes resources first. Whatever the reverted run has attached to a resource is
// deleted before it, and a resource that the run has deleted early comes back after what it uses, and after what has taken its place.
func orderRestores(undos []*revertGroup, ops []Operation) []Operation {
	if !slices.ContainsFunc(undos, func(u *revertGroup) bool { return u.restores || u.first().DeleteFirst }) {
		return ops
	}
	for _, u := range undos {
		if u.clears != nil {
			ops = append(ops, *u.clears)
		}
	}
	s := sequenceOf(ops)
	byResource := map[string][]*revertGroup{}
	for _, u := range undos {
		byResource[u.first().LogicalID] = append(byResource[u.first().LogicalID], u)
		if u.clears != nil {
			s[u.clears.ID].DependsOn = u.follows
			s.require(u.clears.ID, u.first().ID)
		}
	}
	for _, u := range undos {
		for _, id := range u.uses {
			for _, used := range byResource[id] {
				if used.segment > u.segment {
					continue
				}
				s.require(u.deletion(), used.deletion())
				if used.segment == u.segment && u.restores && used.recreates() {
					s.require(used.first().ID, u.first().ID)
				}
			}
		}
	}
	for _, u := range undos {
		if !u.restores || u.clears != nil {
			continue
		}
		for _, other := range undos {
			if other.segment == u.segment && other.first().Action == ActionDelete && other.first().Type == u.first().Type {
				s.require(other.first().ID, u.first().ID)
			}
		}
	}
	return ops
}

// deletion returns the ID of the operation with which the group begins by deleting a resource, or "".
func (u *revertGroup) deletion() string {
	switch {
	case u.clears != nil:
		return u.clears.ID
	case u.first().DeleteFirst || u.first().Action == ActionDelete:
		return u.first().ID
	}
	return ""
}

// sequence has operations by their IDs.
type sequence map[string]*Operation

func sequenceOf(ops []Operation) sequence {
	s := sequence{}
	for i := range ops {
		s[ops[i].ID] = &ops[i]
	}
	return s
}

// require makes one operation wait for the success of another. It does nothing if one is missing, or if that would close a cycle.
func (s sequence) require(first, then string) {
	if s[first] != nil && s[then] != nil && !s.waitsFor(first, then, map[string]bool{}) {
		s[then].DependsOn = appendNew(slices.Clip(s[then].DependsOn), first)
	}
}

// prefer is like require, but the second operation also runs if the first one fails.
func (s sequence) prefer(first, then string) {
	if s[first] != nil && s[then] != nil && !slices.Contains(s[then].DependsOn, first) && !s.waitsFor(first, then, map[string]bool{}) {
		s[then].After = appendNew(slices.Clip(s[then].After), first)
	}
}

func (s sequence) waitsFor(id, other string, seen map[string]bool) bool {
	if id == other || seen[id] || s[id] == nil {
		return id == other
	}
	seen[id] = true
	return slices.ContainsFunc(slices.Concat(s[id].DependsOn, s[id].After), func(before string) bool { return s.waitsFor(before, other, seen) })
}
