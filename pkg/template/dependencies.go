package template

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Live reports whether the template has a resource with this logical ID, and the resource's Condition, if any, is true. The conditions map
// holds the value of each condition.
func (t *Template) Live(id string, conditions map[string]bool) bool {
	r := t.Resources[id]
	return r != nil && (r.Condition == "" || conditions[r.Condition])
}

// Dependencies returns the dependencies of every resource that exists under the conditions, each with its reason. They come from DependsOn
// and from references. In an Fn::If, only the selected branch counts. A custom resource also depends on the IAM policies of its handler's
// role. A dependency on a resource whose condition is false is dropped. A self-reference is kept, so that it is reported as a cycle.
//
// If the template's Fn::ForEach loops have not been expanded, the result lacks their resources. Validate rejects such a template.
func Dependencies(t *Template, conditions map[string]bool) map[string][]Reference {
	out := make(map[string][]Reference, len(t.Resources))
	for _, id := range t.Order {
		if !t.Live(id, conditions) {
			continue
		}
		var edges []Reference
		for _, ref := range t.Resources[id].references(conditions) {
			if t.Live(ref.Target, conditions) {
				edges = append(edges, ref)
			}
		}
		out[id] = edges
	}
	addHandlerPolicies(t, out)
	return out
}

// addHandlerPolicies makes every custom resource wait for the policies of its handler's role. Otherwise the handler could be invoked
// before it has its permissions. A policy that itself depends on the custom resource is skipped.
func addHandlerPolicies(t *Template, edges map[string][]Reference) {
	policies := policiesByRole(t, edges)
	if len(policies) == 0 {
		return
	}
	reach := map[string]map[string]bool{}
	for _, id := range t.Order {
		if _, live := edges[id]; !live || !resourcetype.IsCustom(t.Resources[id].Type) {
			continue
		}
		function := firstTarget(t, t.Resources[id].Properties["ServiceToken"], isLambdaFunction)
		if function == "" {
			continue
		}
		role := firstTarget(t, t.Resources[function].Properties["Role"], isRole)
		for _, policy := range policies[role] {
			if policy == id || refersTo(edges[id], policy) {
				continue
			}
			if reach[policy] == nil {
				reach[policy] = closure(edges, policy)
			}
			if reach[policy][id] {
				continue
			}
			edges[id] = append(edges[id], Reference{Target: policy, Kind: RefImplicit, Path: "Properties.ServiceToken"})
			// The new edge invalidates the cached transitive dependencies.
			clear(reach)
		}
	}
}

func policiesByRole(t *Template, live map[string][]Reference) map[string][]string {
	out := map[string][]string{}
	for _, id := range t.Order {
		if _, ok := live[id]; !ok {
			continue
		}
		r := t.Resources[id]
		property := resourcetype.Of(r.Type).Access.RolesIn
		if property == "" {
			continue
		}
		seen := map[string]bool{}
		WalkReferences(r.Properties[property], "", func(ref Reference) {
			if role := t.Resources[ref.Target]; role != nil && isRole(role) && !seen[ref.Target] {
				seen[ref.Target] = true
				out[ref.Target] = append(out[ref.Target], id)
			}
		})
	}
	return out
}

func isLambdaFunction(r *Resource) bool { return resourcetype.Of(r.Type).IsFunction }

func isRole(r *Resource) bool { return resourcetype.Of(r.Type).Access.IsRole }

// firstTarget returns the first matching resource that a value refers to, or "".
func firstTarget(t *Template, v any, matches func(*Resource) bool) string {
	found := ""
	WalkReferences(v, "", func(ref Reference) {
		if r := t.Resources[ref.Target]; found == "" && r != nil && matches(r) {
			found = ref.Target
		}
	})
	return found
}

func refersTo(edges []Reference, target string) bool {
	return slices.ContainsFunc(edges, func(e Reference) bool { return e.Target == target })
}

// closure returns the transitive dependencies of some resources.
func closure(edges map[string][]Reference, from ...string) map[string]bool {
	seen := map[string]bool{}
	stack := slices.Clone(from)
	for len(stack) > 0 {
		id := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		for _, e := range edges[id] {
			if !seen[e.Target] {
				seen[e.Target] = true
				stack = append(stack, e.Target)
			}
		}
	}
	return seen
}
