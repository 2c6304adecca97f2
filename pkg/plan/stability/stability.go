// Package stability decides whether a run goes on before a resource is stable. It does no I/O.
//
// A few types stabilize late: AWS accepts a change at once, and then takes seconds or minutes to roll it out. Their providers return early
// unless they are asked to wait. A run goes on early only if nothing can tell. It waits for such a resource in three cases:
//
//   - The operation can still fail. That includes each deployment of an ECS service, except in an iteration.
//   - A custom resource, a service or a change of an existing resource depends on the resource, in any stack.
//   - The deployment later gives up anything that is worth a wait, in any stack. To give up is to delete, to release a retained stateful
//     resource, or to drop an imported value. No dependency says what running code uses, so none is consulted.
//
// The order of stacks is not a dependency, and a handler that only configures AWS can't tell whether a distribution is deployed. With
// --no-wait, only the last case counts, and a run postpones what it gives up where it can. A deploy that leaves a resource
// unstable, whether it has changed that or an earlier run has, postpones everything that it would give up.
//
// The planner calls [Deployment.Decide] for each stack alone, and once for all stacks of a deployment. The stacks' runs get that second
// result in crossstack.Forecast. The scheduler calls it for a rollback, which is planned during the run.
package stability

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// Deployment has the operations that are judged together.
type Deployment struct {
	// Mode is the wait mode that the user has chosen.
	Mode   provider.WaitMode
	Stacks []*Stack
	// Needs has the direct dependencies of each node after the run.
	Needs map[Node][]Node
	// Follows reports whether the cleanup of one stack comes after the updates of another, by their IDs. One stack does not need it.
	Follows func(stack, other string) bool
	// CannotPostpone is true if something beyond the operations is given up, and can't be postponed: a pruned stack, or what the parent
	// of a nested stack deletes after that has rolled itself back.
	CannotPostpone bool
}

// Node is a resource, or a value that carries a dependency from one stack to another, such as an output. The Name of a resource is its
// logical ID.
type Node struct{ Stack, Name string }

// Stack has the operations of one stack or nested stack.
type Stack struct {
	ID         string
	Operations []plan.Operation
	// Desired has the properties that the operations write, by logical ID.
	Desired map[string]map[string]any
	// Deployed is the state before the operations. It may be nil.
	Deployed *state.Record
	// Opaque has the logical IDs whose operations stand for a whole stack with unknown changes.
	Opaque map[string]bool
	// Unseen are the logical IDs of the resources that an earlier run has left unstable, and that have not been seen stable since.
	Unseen []string
	// Postponed has the IDs of the operations that an earlier deploy has postponed. They are due once no stack has anything Unseen.
	Postponed map[string]bool
	// HandlerWaits has the IDs of the operations whose route waits for stability in every mode.
	HandlerWaits map[string]bool
	// DropsImports is true if the stack gives up an imported value.
	DropsImports bool
	// Watch is true in a deploy of `slipway watch`. See UnfinishedMode.
	Watch bool
	// Iterates is true in a deploy of `slipway watch` or with --hotswap, whose user sees a crash and deploys again.
	Iterates bool
	// Awaited reports whether a decision about more stacks has asked for a wait. It may be nil.
	Awaited func(logicalID string) bool
}

// Alone returns a deployment of one stack. Each map has dependencies by logical ID.
func Alone(mode provider.WaitMode, s *Stack, dependencies ...map[string][]string) Deployment {
	needs := map[Node][]Node{}
	for _, byID := range dependencies {
		for id, list := range byID {
			from := Node{s.ID, id}
			for _, on := range list {
				needs[from] = append(needs[from], Node{s.ID, on})
			}
		}
	}
	return Deployment{Mode: mode, Stacks: []*Stack{s}, Needs: needs}
}

// Decision says what a deployment waits for, and what makes it postpone.
type Decision struct {
	// Await has the operations that end only when their resource is stable, by stack and operation ID.
	Await map[Node]bool
	// Changing are the resources that the deployment changes without seeing them stable. What it would newly give up is postponed.
	Changing []Node
	// Unseen are those of Stack.Unseen that the deployment does not wait for. Everything that it would give up is postponed.
	Unseen []Node
}

// In returns the part of Changing and Unseen that is in some stacks, which selected picks by their IDs.
func (d Decision) In(selected func(stack string) bool) Decision {
	isElsewhere := func(n Node) bool { return !selected(n.Stack) }
	return Decision{
		Changing: slices.DeleteFunc(slices.Clone(d.Changing), isElsewhere),
		Unseen:   slices.DeleteFunc(slices.Clone(d.Unseen), isElsewhere),
	}
}

// Decide chooses the waits. An operation that is not in Decision.Await needs no more than the deployment's mode.
//
// It takes O(V+E) for each type that stabilizes late, and O(V) for each stack that has one.
func (d Deployment) Decide() Decision {
	j := judge{Deployment: d, decision: Decision{Await: map[Node]bool{}}, observed: map[string]map[Node]bool{}}
	for _, s := range d.Stacks {
		if s.NeedsDecision() {
			j.decideIn(s)
		}
	}
	return j.decision
}

// judge holds what the stacks of a deployment share while they are judged.
type judge struct {
	Deployment
	decision Decision
	// observed caches the results of observedAs.
	observed map[string]map[Node]bool
}

// decideIn adds the resources of one stack to the decision.
func (j *judge) decideIn(s *Stack) {
	after := j.lossesAfter(s)

	seen := map[string]bool{}
	for _, op := range s.Operations {
		switch {
		case !writes(op):
		case !s.Late(op):
			seen[op.LogicalID] = UnfinishedMode(j.Mode, s.Watch) != provider.WaitNone
		case j.Mode == provider.WaitFull:
			seen[op.LogicalID] = true
		case j.awaits(s, op, after.worthWaitingFor(s, op)):
			j.decision.Await[Node{s.ID, op.ID}] = true
			seen[op.LogicalID] = true
		case s.HandlerWaits[op.ID]:
			seen[op.LogicalID] = !op.Speculative
		case after.concern(s, op):
			j.decision.Changing = append(j.decision.Changing, Node{s.ID, op.LogicalID})
		}
	}

	for _, id := range s.Unseen {
		if !seen[id] {
			j.decision.Unseen = append(j.decision.Unseen, Node{s.ID, id})
		}
	}
}

// awaits reports whether a Late operation needs a full wait. worth is true if the deployment then gives up something that is worth it.
func (j *judge) awaits(s *Stack, op plan.Operation, worth bool) bool {
	switch {
	case s.Awaited != nil && s.Awaited(op.LogicalID):
		return true
	case j.Mode == provider.WaitNone, s.Watch && s.continues(op):
		return worth && (j.CannotPostpone || !s.servesOldConfiguration(op))
	}
	return worth || s.mayFailLate(op) || j.isObserved(s, op)
}

// Late reports whether an operation's provider may return before the resource is stable, unless it is asked to wait.
func (s *Stack) Late(op plan.Operation) bool {
	if !writes(op) {
		return false
	}
	late := resourcetype.Of(op.Type).StabilizesLate
	return s.Opaque[op.LogicalID] || s.continues(op) || (late != nil && late(s.write(op)))
}

// servesOldConfiguration reports whether the resource of an operation that is Late may use what it has used before, until it is stable.
func (s *Stack) servesOldConfiguration(op plan.Operation) bool {
	return resourcetype.Of(op.Type).ServesOldConfiguration || s.continues(op)
}

// continues reports whether a deploy may take over the wait for an unfinished resource with an operation, or skip that wait.
func (s *Stack) continues(op plan.Operation) bool {
	keepsResource := op.Action == plan.ActionUpdate || op.Speculative
	return keepsResource && op.Phase == plan.PhaseForward && unfinished.Awaits(s.deployed(op.LogicalID))
}

// NeedsDecision reports whether the stack has an operation that is Late, or a resource that is Unseen.
func (s *Stack) NeedsDecision() bool {
	return len(s.Unseen) > 0 || slices.ContainsFunc(s.Operations, s.Late)
}

// mayFailLate reports whether an operation can still fail after AWS has accepted it. A rollback does not wait for that reason, because it
// has nothing to fall back to.
func (s *Stack) mayFailLate(op plan.Operation) bool {
	facts := resourcetype.Of(op.Type)
	fails := facts.FailsLate != nil && facts.FailsLate(s.write(op))
	mayCrash := !s.Iterates && facts.MayNeverStabilize != nil && facts.MayNeverStabilize(s.write(op))
	return op.Phase == plan.PhaseForward && (fails || mayCrash)
}

func (s *Stack) write(op plan.Operation) resourcetype.Write {
	w := resourcetype.Write{
		Creates: op.Action == plan.ActionCreate, Replaces: op.Action == plan.ActionReplace || op.MayReplace, Properties: s.Desired[op.LogicalID],
	}
	if r := s.deployed(op.LogicalID); w.Properties == nil && r != nil {
		w.Properties = r.Properties
	}
	return w
}

func (s *Stack) deployed(logicalID string) *state.Resource {
	if s.Deployed == nil {
		return nil
	}
	return s.Deployed.Resources[logicalID]
}

func writes(op plan.Operation) bool {
	return op.Action == plan.ActionCreate || op.Action == plan.ActionUpdate || op.Action == plan.ActionReplace
}

// UnfinishedMode returns the wait mode of a run for its unfinished resources. `slipway watch` does not wait for them by default, because
// it deploys a saved fix only after the current run, and the unfinished version may never become stable.
func UnfinishedMode(mode provider.WaitMode, watch bool) provider.WaitMode {
	if watch && mode == provider.WaitDefault {
		return provider.WaitNone
	}
	return mode
}

// ModeOf returns the wait mode for an operation's provider. mode is that of the run. For a type that is unusable until it has stabilized,
// --no-wait applies only if the resource is not needed, which means that nothing depends on it or reads its attributes.
func ModeOf(mode provider.WaitMode, op plan.Operation, needed func() bool) provider.WaitMode {
	switch {
	case op.Await:
		return provider.WaitFull
	case mode == provider.WaitNone && resourcetype.Of(op.Type).UnusableEarly && needed():
		return provider.WaitDefault
	}
	return mode
}
