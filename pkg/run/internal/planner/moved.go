package planner

import (
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/slot"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/schema"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// resident is a resource that a plan makes in a stack, or takes out of it.
type resident struct {
	stack, id, typeName string
	// names are the names that the template gives it, or by which it is known.
	names []string
	// stateful: it holds data.
	stateful bool
	// properties may hold secrets.
	properties map[string]any
	// deployed is the state entry of one that goes, and change is the plan for one that comes.
	deployed *state.Resource
	change   diff.Change
}

// residents finds those that come and those that go. rec and desired are what a stack has and is to have.
func residents(types schema.Registered, stack string, changes []diff.Change, rec *state.Record, desired map[string]map[string]any) (come, gone []resident) {
	for _, c := range changes {
		r := resident{stack: stack, id: c.LogicalID, typeName: c.Type, change: c}
		switch before := workingstate.Entry(rec, c.LogicalID); {
		case before != nil && len(slot.Of("", c.Type, before.Properties)) > 0:
			// A new holder takes it over, without a refactor.
		case c.Action == diff.ActionCreate && !c.Adopted:
			r.names, r.properties = givenNames(types, c.Type, desired[c.LogicalID]), desired[c.LogicalID]
			come = append(come, r)
		case c.Action == diff.ActionDelete && before != nil && c.Leftover == "":
			r.names, r.stateful = append(givenNames(types, c.Type, before.Properties), before.PhysicalID), diff.Stateful(before)
			r.properties, r.deployed = before.Properties, before
			gone = append(gone, r)
		}
	}
	return come, gone
}

// givenNames are the names among the properties of a resource.
func givenNames(types schema.Registered, typeName string, properties map[string]any) []string {
	var members, names []string
	if rule, ok := provider.NameRuleOf(typeName); ok {
		members = append(members, rule.Property)
	}
	if t, ok := types.Lookup(typeName); ok {
		members = append(members, t.PrimaryIdentifier...)
	}
	for _, member := range members {
		if name, ok := properties[member].(string); ok && name != "" {
			names = append(names, name)
		}
	}
	return names
}

// moved refuses what a template takes out of a stack and puts into one that is nested in it, or the other way round. The two stacks
// would have one each until the old one goes: of a fixed name there can't be two, and of what holds data the new one is empty.
func moved(family []*Stack, o request.Options) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, to := range family {
		for _, from := range family {
			for _, came := range to.come {
				i := slices.IndexFunc(from.gone, func(left resident) bool {
					return left.typeName == came.typeName && left.stack != came.stack && (left.id == came.id || sharesName(left, came))
				})
				if i < 0 {
					continue
				}
				d := diag.Diagnostic{
					Severity: o.Severity(), Stack: came.stack, LogicalID: came.id,
					Summary: fmt.Sprintf("%s (%s) would move here from stack %s", came.id, came.typeName, from.gone[i].stack),
				}
				switch {
				case sharesName(from.gone[i], came):
					d.Detail = "it would be created before the deployed one is deleted, and both have the same name"
					d.Next = "Move it with `slipway refactor` first, or give it another name."
				case from.gone[i].stateful && !o.ForceStatefulRecreation:
					d.Detail = "it would be recreated without the data of the deployed one"
					d.Next = "Move it with `slipway refactor` first, or pass --force-stateful-recreation if that is meant."
				default:
					continue
				}
				diags = append(diags, d)
			}
		}
	}
	return diags
}

func sharesName(a, b resident) bool {
	return slices.ContainsFunc(a.names, func(name string) bool { return slices.Contains(b.names, name) })
}
