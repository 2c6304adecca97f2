package grants

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Missing checks whether a role's policies allow the actions that a stack's planned changes need. It returns a warning for each permission
// that is not granted, or that depends on conditions that can't be evaluated in advance.
func Missing(g iampolicy.Grants, s Session, role, stack string, needs []plan.Need) (diag.Diagnostics, error) {
	var warnings diag.Diagnostics
	for _, n := range needs {
		by := map[iampolicy.Reach][]string{}
		var conditions []string
		for _, action := range n.Actions {
			best := iampolicy.Denied
			for _, resource := range n.Resources {
				call := s.call(Resource{Stack: stack}, action, n.Type, n.Listed)
				if resource != "*" {
					call.Resource = resource
				}
				reach, keys, err := g.Reaches(call)
				if err != nil {
					return nil, err
				}
				best = max(best, reach)
				conditions = append(conditions, keys...)
			}
			by[best] = append(by[best], action)
		}
		warn := func(verb string, actions []string, why string) {
			if len(actions) > 0 {
				warnings = append(warnings, diag.Diagnostic{
					Severity: diag.Warning, Code: "permission_missing", LogicalID: n.LogicalID, Detail: why,
					Summary: fmt.Sprintf("the role %s %s %s on %s", role, verb, strings.Join(actions, ", "), n.Resources[0]),
				})
			}
		}
		why := ""
		if n.Listed {
			why = "the schema of " + n.Type + " lists these for its handlers, which may not need all of them for this change"
		}
		warn("lacks", by[iampolicy.Denied], why)
		warn("may lack", by[iampolicy.Depends], "that depends on "+strings.Join(collections.SortUnique(conditions), ", "))
	}
	if len(warnings) > 0 {
		warnings[len(warnings)-1].Next = "Allow these in the role's policies and its permissions boundary. --print-policy prints a complete policy."
	}
	return warnings, nil
}
