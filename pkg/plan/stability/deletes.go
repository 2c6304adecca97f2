package stability

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// GivesUp reports whether an operation follows the creates and updates, and takes something away that running code may use. A deploy's
// release of a store does, because no later deploy gets that store back. What a rollback retains stays in the state as an orphan.
func GivesUp(op plan.Operation) bool {
	releases := op.Action == plan.ActionForget && op.Phase == plan.PhaseCleanup && planrisk.IsStore(op.Type)
	return releases || (op.Action == plan.ActionDelete && op.Phase != plan.PhaseForward)
}

// WorthWaiting reports whether giving something up justifies a wait. Otherwise a deploy postpones it. Every new image leaves a task
// definition, which costs nothing to keep, and every update of a custom resource may leave an old one, but hardly any does.
func (s *Stack) WorthWaiting(op plan.Operation) bool {
	facts := resourcetype.Of(op.Type)
	if r := s.deployed(op.LogicalID); r != nil && r.Properties[facts.BilledWith] != nil {
		return true
	}

	onlyPossible := op.Speculative && provider.IsCustom(op.Type)
	return !facts.FreeToKeep && !onlyPossible
}

// losses sums up what a deployment gives up after the updates of one stack. It does not say who uses any of it.
type losses struct {
	// worth is true if something is worth a wait. types has the types of what is certainly given up.
	worth bool
	types map[string]bool
	// opaque counts the updates of stacks with unknown changes, each of which may give up anything.
	opaque int
}

// lossesAfter returns what the cleanups give up that follow the updates of a stack.
func (d Deployment) lossesAfter(user *Stack) losses {
	l := losses{worth: d.CannotPostpone, types: map[string]bool{}}
	unseen := slices.DeleteFunc(slices.Clone(d.Stacks), func(s *Stack) bool { return len(s.Unseen) == 0 })
	for _, s := range d.Stacks {
		if !d.follows(s, user) {
			continue
		}

		// What an earlier deploy has postponed causes no wait, once nothing is left unstable by an earlier run.
		postponedIsDue := !slices.ContainsFunc(unseen, func(other *Stack) bool { return d.follows(s, other) })
		l.worth = l.worth || s.DropsImports
		for _, op := range s.Operations {
			isDue := postponedIsDue && s.Postponed[op.ID]
			switch {
			case s.updatesOpaque(op):
				l.opaque++
			case GivesUp(op) && !isDue:
				l.worth = l.worth || s.WorthWaiting(op)
				l.types[op.Type] = l.types[op.Type] || !op.Speculative
			}
		}
	}
	return l
}

func (d Deployment) follows(s, other *Stack) bool { return s == other || d.Follows(s.ID, other.ID) }

func (s *Stack) updatesOpaque(op plan.Operation) bool {
	return s.Opaque[op.LogicalID] && op.Action == plan.ActionUpdate
}

// concern reports whether the resource of a Late operation may need any of the losses until it is stable. A new resource has no old
// configuration. It counts only if it may take the place of one of its type, under another logical ID or in another stack.
func (l losses) concern(s *Stack, op plan.Operation) bool {
	return op.Action != plan.ActionCreate || s.Opaque[op.LogicalID] || l.types[op.Type] || l.unknownTo(s, op)
}

// worthWaitingFor reports whether the losses justify a wait for the resource of a Late operation.
func (l losses) worthWaitingFor(s *Stack, op plan.Operation) bool {
	return l.concern(s, op) && (l.worth || l.unknownTo(s, op))
}

// unknownTo reports whether a stack with unknown changes is updated, other than by op. That stack's own run judges its own deletes.
func (l losses) unknownTo(s *Stack, op plan.Operation) bool {
	if s.updatesOpaque(op) {
		return l.opaque > 1
	}
	return l.opaque > 0
}
