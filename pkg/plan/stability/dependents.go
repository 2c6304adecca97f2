package stability

import (
	"maps"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// isObserved reports whether an operation that can tell depends on the resource of op, directly or through other nodes.
func (j *judge) isObserved(s *Stack, op plan.Operation) bool {
	if j.observed[op.Type] == nil {
		j.observed[op.Type] = j.observedAs(op.Type)
	}
	return j.observed[op.Type][Node{s.ID, op.LogicalID}]
}

// observedAs returns the nodes that would have to be stable if they had the given type.
func (j *judge) observedAs(typeName string) map[Node]bool {
	var queue []Node
	for _, s := range j.Stacks {
		for _, op := range s.Operations {
			switch r := s.deployed(op.LogicalID); {
			case !s.canTell(op, typeName):
			case writes(op):
				queue = append(queue, j.Needs[Node{s.ID, op.LogicalID}]...)
			case r != nil:
				for _, id := range r.Dependencies {
					queue = append(queue, Node{s.ID, id})
				}
			}
		}
	}
	observed := map[Node]bool{}
	for ; len(queue) > 0; queue = queue[1:] {
		if n := queue[0]; !observed[n] {
			observed[n] = true
			queue = append(queue, j.Needs[n]...)
		}
	}
	return observed
}

// canTell reports whether it matters to an operation that a dependency of the given type is stable. It does not matter to a new resource,
// which has no users yet, unless that runs code.
func (s *Stack) canTell(op plan.Operation, dependency string) bool {
	facts := resourcetype.Of(op.Type)
	switch {
	case facts.EmptiesIfTagged != "":
		return false // It acts only when its store is deleted.
	case resourcetype.Of(dependency).LateOnlyForViewers && s.onlyConfigures(op):
		return false
	case resourcetype.IsAttachedGrant(op.Type) && resourcetype.Of(dependency).GrantsFirst:
		return false // The dependency needs the grant while it is still deploying.
	case !writes(op):
		return GivesUp(op) && !op.Speculative && !facts.FreeToKeep
	case s.Opaque[op.LogicalID]:
		return true
	case resourcetype.IsStack(op.Type):
		return false // The operations of the nested stack count instead.
	}
	return op.Action != plan.ActionCreate || facts.RunsTasks || resourcetype.IsCustom(op.Type)
}

// requestTypes has the request that the handler of a custom resource gets for each action.
var requestTypes = map[plan.Action]string{
	plan.ActionCreate: "Create", plan.ActionReplace: "Create", plan.ActionUpdate: "Update", plan.ActionDelete: "Delete",
}

// onlyConfigures reports whether an operation is a request to a handler that is known only to configure AWS.
func (s *Stack) onlyConfigures(op plan.Operation) bool {
	if !resourcetype.IsCustom(op.Type) {
		return false
	}
	// The properties stay unknown for the update of a rollback, and for the delete of a resource that is no longer the current one.
	var properties map[string]any
	switch r := s.deployed(op.LogicalID); {
	case writes(op):
		properties = maps.Clone(s.Desired[op.LogicalID])
	case r != nil && (op.PhysicalID == "" || op.PhysicalID == r.PhysicalID):
		properties = r.Properties
	}
	requestType := requestTypes[op.Action]
	if call, unknown := properties[requestType].(intrinsic.Unknown); unknown {
		properties[requestType] = call.Draft
	}
	return resourcetype.OnlyConfigures(op.Type, requestType, properties)
}
