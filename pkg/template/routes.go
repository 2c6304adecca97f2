package template

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// UnneededRoutes returns, for each new resource, the routes and route table associations that its create need not wait for. edges is the
// result of Dependencies.
//
// The CDK makes everything in a VPC depend on its routes, so that nothing runs before the network is reachable. But a role, a policy or a
// function does not use the network while it is created, and a NAT gateway takes minutes. Such a resource still waits if it refers to the
// route, or if something depends on it that may run its code at once: a resource that exists already, a custom resource, a nested stack,
// or a type with Network.InvokesAtOnce.
func UnneededRoutes(t *Template, edges map[string][]Reference, isNew func(id string) bool) map[string][]string {
	var open []string

	for id := range edges {
		typeName := t.Resources[id].Type
		if !isNew(id) || resourcetype.IsCustom(typeName) || resourcetype.IsStack(typeName) || resourcetype.Of(typeName).Network.InvokesAtOnce {
			open = append(open, id)
		}
	}

	inUse := closure(edges, open...)
	unneeded := map[string][]string{}

	for id, refs := range edges {
		if !isNew(id) || inUse[id] || !resourcetype.Of(t.Resources[id].Type).Network.CreatedWithoutRoutes {
			continue
		}

		for _, ref := range refs {
			refersToIt := func(other Reference) bool { return other.Target == ref.Target && other.Kind != RefDependsOn }
			if resourcetype.Of(t.Resources[ref.Target].Type).Network.Routes && !slices.ContainsFunc(refs, refersToIt) {
				unneeded[id] = append(unneeded[id], ref.Target)
			}
		}
	}

	return unneeded
}
