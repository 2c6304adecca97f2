// Package stability decides whether a run goes on before a resource is stable. It does no I/O.
//
// A few types stabilize late: AWS accepts a change at once, and then takes seconds or minutes to roll it out. Their providers return early
// unless they are asked to wait. A run goes on early only if nothing can tell. It waits for such a resource in three cases:
//
//   - The operation can still fail.
//   - A custom resource, a service or a change of an existing resource depends on the resource, in any stack.
//   - The deployment gives up something that the resource has used, or deletes something whose place it may take. To give up is to
//     delete, to release a retained store, or to drop an imported value.
//
// The order of stacks is not a dependency, and a handler that only configures AWS can't tell whether a distribution is deployed. With
// --no-wait, only the last case counts, and a run postpones what it gives up where it can.
//
// The planner calls [Deployment.Decide] for each stack alone, and once for all stacks of a deployment. The stacks' runs get that second
// result in crossstack.Forecast. The scheduler calls it for a rollback, which is planned during the run.
package stability

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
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
	// Parent is set for a nested stack, and LogicalID is then its resource in the parent.
	Parent    *Stack
	LogicalID string
	// Opaque has the logical IDs whose operations stand for a whole stack with unknown changes.
	Opaque map[string]bool
	// Earlier has the deletes that an earlier deploy has postponed, by the logical ID of the resource that used them. They cause no wait.
	Earlier map[string][]plan.Operation
	// DropsImports is true if the stack gives up an imported value. The state does not say which of its resources have used that.
	DropsImports bool
	// UsesDeleted is true if a later run of the deployment deletes resources that any existing resource of the stack may have used.
	UsesDeleted bool
	// Watch is true in a deploy of `slipway watch`. See UnfinishedMode.
	Watch bool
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

// Verdict says what a run does about an operation whose resource stabilizes late.
type Verdict struct {
	// Await is true if the run waits until the resource is stable.
	Await bool
	// Postponed are the deletes and releases of the same stack that have to wait for a later deploy, because the run does not wait.
	Postponed []plan.Operation
}

// Decide returns the verdicts by stack and operation ID. An operation that has none needs no more than the deployment's mode.
//
// It takes O(V+E) for each type that stabilizes late, and for each update of such a type also the number of the resource's dependencies.
func (d Deployment) Decide() map[Node]Verdict {
	verdicts := map[Node]Verdict{}
	if d.Mode == provider.WaitFull || !slices.ContainsFunc(d.Stacks, (*Stack).HasLate) {
		return verdicts
	}
	j := judge{Deployment: d, deletes: indexDeletes(d.Stacks), observed: map[string]map[Node]bool{}}
	for _, s := range d.Stacks {
		for _, op := range s.Operations {
			if s.Late(op) {
				verdicts[Node{s.ID, op.ID}] = j.verdict(s, op)
			}
		}
	}
	return verdicts
}

// judge holds what the verdicts of a deployment share.
type judge struct {
	Deployment
	deletes *deleteIndex
	// observed caches the results of observedAs.
	observed map[string]map[Node]bool
}

func (j judge) verdict(s *Stack, op plan.Operation) Verdict {
	own, elsewhere := j.deletes.endangered(s, op)
	if s.continues(op) {
		own = s.withLaterDeletes(op.LogicalID, own)
	}

	worth := WorthWaiting(own)
	losesImport := s.DropsImports && op.Action != plan.ActionCreate
	var v Verdict
	if s.ServesOldConfiguration(op) {
		v.Postponed = own
	}
	switch {
	case elsewhere, s.Awaited != nil && s.Awaited(op.LogicalID):
		v.Await = true
	case j.Mode == provider.WaitNone, s.Watch && s.continues(op):
		keepsImports := len(v.Postponed) > 0 || s.continues(op) // The planner keeps them until a later deploy.
		v.Await = (worth && v.Postponed == nil) || (losesImport && !keepsImports)
	default:
		v.Await = worth || losesImport || (len(own) > 0 && s.DropsImports) || s.mayFailLate(op) || j.isObserved(s, op)
	}
	if v.Await {
		v.Postponed = nil
	}
	return v
}

// withLaterDeletes adds the deletes that wait for those of what an unfinished resource uses. The state has the dependencies of its newest
// task definition, for example, but its tasks may still run an older one, whose queue has left the template.
func (s *Stack) withLaterDeletes(user string, deletes []plan.Operation) []plan.Operation {
	id := func(op plan.Operation) string { return op.ID }
	later := plan.Plan{Operations: s.Operations}.WithDependents(collections.Map(deletes, id))
	known := collections.Map(slices.Concat(deletes, s.Earlier[user]), id)

	all := slices.Clone(deletes)
	for _, op := range s.Operations {
		if later[op.ID] && GivesUp(op) && !slices.Contains(known, op.ID) {
			all = append(all, op)
		}
	}
	return all
}

// Late reports whether an operation's provider may return before the resource is stable, unless it is asked to wait.
func (s *Stack) Late(op plan.Operation) bool {
	if !writes(op) {
		return false
	}
	late := resourcetype.Of(op.Type).StabilizesLate
	return s.Opaque[op.LogicalID] || s.continues(op) || (late != nil && late(s.write(op)))
}

// ServesOldConfiguration reports whether the resource of an operation that is Late may use what it has used before, until it is stable.
func (s *Stack) ServesOldConfiguration(op plan.Operation) bool {
	return resourcetype.Of(op.Type).ServesOldConfiguration || s.continues(op)
}

// continues reports whether a deploy may take over the wait for an unfinished resource with an operation, or skip that wait.
func (s *Stack) continues(op plan.Operation) bool {
	keepsResource := op.Action == plan.ActionUpdate || op.Speculative
	return keepsResource && op.Phase == plan.PhaseForward && unfinished.Awaits(s.deployed(op.LogicalID))
}

// HasLate reports whether any operation of the stack is Late.
func (s *Stack) HasLate() bool { return slices.ContainsFunc(s.Operations, s.Late) }

// mayFailLate reports whether an operation can still fail after AWS has accepted it. A rollback does not wait for that reason, because it
// has nothing to fall back to.
func (s *Stack) mayFailLate(op plan.Operation) bool {
	failsLate := resourcetype.Of(op.Type).FailsLate
	return op.Phase == plan.PhaseForward && failsLate != nil && failsLate(s.write(op))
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

// WorthWaiting reports whether some deletes justify a wait. Task definitions alone don't: every new image leaves one, and it costs nothing
// to keep it until the next deploy.
func WorthWaiting(deletes []plan.Operation) bool {
	return slices.ContainsFunc(deletes, func(op plan.Operation) bool { return !resourcetype.Of(op.Type).FreeToKeep })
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
