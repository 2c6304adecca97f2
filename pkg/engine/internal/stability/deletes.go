package stability

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// deleteIndex finds the deletes of a deployment that must not happen before a resource is stable.
type deleteIndex struct {
	stacks map[*Stack]*stackDeletes
	// byType counts the entries of stackDeletes.byType in all stacks.
	byType map[string]int
	// anyLate is true if a resource of a type that stabilizes late is deleted. anyOpaque is true if an opaque stack may delete something.
	anyLate, anyOpaque bool
}

// stackDeletes has the deletes of one stack.
type stackDeletes struct {
	// byID has them by logical ID. grants has those of policies and rules, by the logical IDs that they are attached to.
	byID, grants map[string][]plan.Operation
	// byType has those that are not speculative.
	byType map[string][]plan.Operation
	// within has the logical IDs of the nested stacks that delete something, or may do so.
	within map[string]bool
}

// GivesUp reports whether an operation follows the creates and updates, and takes something away that running code may use. A deploy's
// release of a store does, because no later deploy gets that store back. What a rollback retains stays in the state as an orphan.
func GivesUp(op plan.Operation) bool {
	releases := op.Action == plan.ActionForget && op.Phase == plan.PhaseCleanup && planrisk.IsStore(op.Type)
	return releases || (op.Action == plan.ActionDelete && op.Phase != plan.PhaseForward)
}

func indexDeletes(stacks []*Stack) *deleteIndex {
	x := &deleteIndex{stacks: map[*Stack]*stackDeletes{}, byType: map[string]int{}}
	for _, s := range stacks {
		x.stacks[s] = &stackDeletes{
			byID: map[string][]plan.Operation{}, grants: map[string][]plan.Operation{}, byType: map[string][]plan.Operation{}, within: map[string]bool{},
		}
	}
	for _, s := range stacks {
		own := x.stacks[s]
		for _, op := range s.Operations {
			switch {
			case s.Opaque[op.LogicalID] && op.Action == plan.ActionUpdate:
				own.within[op.LogicalID] = true
				x.anyOpaque = true
			case GivesUp(op):
				x.add(s, op)
			}
		}
		if len(own.byID)+len(own.within) > 0 {
			for inner := s; inner.Parent != nil; inner = inner.Parent {
				x.stacks[inner.Parent].within[inner.LogicalID] = true
			}
		}
	}
	return x
}

func (x *deleteIndex) add(s *Stack, op plan.Operation) {
	own := x.stacks[s]
	own.byID[op.LogicalID] = append(own.byID[op.LogicalID], op)
	if r := s.deployed(op.LogicalID); r != nil && resourcetype.IsAttachedGrant(r.ResourceType) {
		for _, id := range r.Dependencies {
			own.grants[id] = append(own.grants[id], op)
		}
	}
	if !op.Speculative {
		own.byType[op.Type] = append(own.byType[op.Type], op)
		x.byType[op.Type]++
		x.anyLate = x.anyLate || resourcetype.Of(op.Type).StabilizesLate != nil
	}
}

// endangered returns the deletes of the same stack that have to follow an operation's full effect. elsewhere is true if another stack has
// such deletes, or may have.
func (x *deleteIndex) endangered(s *Stack, op plan.Operation) (own []plan.Operation, elsewhere bool) {
	opaque := s.Opaque[op.LogicalID]
	switch {
	case opaque && x.anyLate:
		return nil, true
	case opaque && op.Action == plan.ActionCreate:
		return nil, false
	case op.Action == plan.ActionCreate:
		// It may be the same service or mapping under a new logical ID, or in another stack.
		own = x.stacks[s].byType[op.Type]
		return own, x.byType[op.Type] > len(own) || x.anyOpaque
	}
	own, elsewhere = x.usedBy(s, op.LogicalID)
	own = slices.DeleteFunc(slices.Concat(own, x.stacks[s].byID[op.LogicalID]), func(d plan.Operation) bool {
		return slices.ContainsFunc(s.Earlier[op.LogicalID], func(e plan.Operation) bool { return e.ID == d.ID })
	})
	// The state does not say which resources of a nested stack have used its parameters.
	for inner := s; inner.Parent != nil && !elsewhere; inner = inner.Parent {
		above, beside := x.usedBy(inner.Parent, inner.LogicalID)
		elsewhere = len(above) > 0 || beside
	}
	return own, elsewhere || s.UsesDeleted
}

// usedBy returns the deletes of a deployed resource's direct and indirect dependencies, and of the policies and rules that are attached to
// those or to the resource. nested is true if one of the dependencies is a nested stack that deletes something.
func (x *deleteIndex) usedBy(s *Stack, user string) (deletes []plan.Operation, nested bool) {
	own := x.stacks[s]
	if len(own.byID)+len(own.within) == 0 {
		return nil, false
	}
	visited := map[string]bool{}
	listed := map[string]bool{}
	for queue := []string{user}; len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		r := s.deployed(id)
		if r == nil || visited[id] {
			continue
		}
		visited[id] = true
		queue = append(queue, r.Dependencies...)
		found := own.grants[id]
		if id != user {
			found = slices.Concat(found, own.byID[id])
			nested = nested || own.within[id]
		}
		for _, op := range found {
			if !listed[op.ID] {
				listed[op.ID] = true
				deletes = append(deletes, op)
			}
		}
	}
	return deletes, nested
}

// DeletesUsedBy reports whether the stack's operations may delete something that one of its deployed resources uses. The stack must have no
// Parent.
func (s *Stack) DeletesUsedBy(user string) bool {
	deletes, nested := indexDeletes([]*Stack{s}).usedBy(s, user)
	return len(deletes) > 0 || nested
}
