package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// moveCandidate is a resource that a plan adds to a stack or removes from it, and that may therefore have moved between stacks.
type moveCandidate struct {
	stack, id, typeName string
	// names are its custom names and, for a removed resource, its physical ID.
	names    []string
	stateful bool
	// properties may contain secrets.
	properties map[string]any
	// deployed is the state entry of a removed resource, and change is the planned change of an added one.
	deployed *state.Resource
	change   diff.Change
}

// moveCandidates returns the resources that a plan adds and removes. rec is the stack's state, and desired has the new properties.
func moveCandidates(types schema.Registered, stack string, changes []diff.Change, rec *state.Record, desired map[string]map[string]any) (added, removed []moveCandidate) {
	for _, c := range changes {
		r := moveCandidate{stack: stack, id: c.LogicalID, typeName: c.Type, change: c}
		switch before := workingstate.Entry(rec, c.LogicalID); {
		case before != nil && len(slot.Of("", c.Type, before.Properties)) > 0:
			// A new owner takes over the slot, so no refactor is needed.
		case c.Action == diff.ActionCreate && !c.Adopted:
			r.names = givenNames(types, c.Type, desired[c.LogicalID])
			r.properties = desired[c.LogicalID]
			added = append(added, r)
		case c.Action == diff.ActionDelete && before != nil && c.Leftover == "":
			r.names, r.stateful = append(givenNames(types, c.Type, before.Properties), before.PhysicalID), diff.Stateful(before)
			r.properties = before.Properties
			r.deployed = before
			removed = append(removed, r)
		}
	}
	return added, removed
}

// addNamesByValue gives the added and removed resources the names that their dynamic references resolve to.
func (p *Stack) addNamesByValue() {
	add := func(r *moveCandidate, properties map[string]any) {
		for _, name := range givenNames(p.file.Facts.Types, r.typeName, properties) {
			if !slices.Contains(r.names, name) && !strings.Contains(name, secret.Mask) {
				r.names = append(r.names, name)
			}
		}
	}
	for i, r := range p.added {
		add(&p.added[i], p.wanted[r.id])
	}
	for i, r := range p.removed {
		add(&p.removed[i], r.deployed.ResolvedProperties())
	}
}

// givenNames returns the names that the properties give a resource: its custom name, and its primary identifier if they have all of it.
// A part of an identifier is not a name, because it may be a parent that many resources share, such as the cluster of a service.
func givenNames(types schema.Registered, typeName string, properties map[string]any) []string {
	var names []string
	given := func(key string) string {
		name, _ := properties[key].(string)
		return name
	}
	if rule, ok := provider.NameRuleOf(typeName); ok && given(rule.Property) != "" {
		names = append(names, given(rule.Property))
	}
	if t, ok := types.Lookup(typeName); ok {
		if parts := collections.Map(t.PrimaryIdentifier, given); len(parts) > 0 && !slices.Contains(parts, "") {
			names = append(names, strings.Join(parts, "|"))
		}
	}
	return names
}

// checkMoves refuses to move a resource between a stack and its nested stacks if that would fail or lose data. Both copies exist until the
// old one is deleted, so a custom name would collide. The new copy of a stateful resource would be empty.
func (c *planning) checkMoves() diag.Diagnostics {
	family := withNested([]*Stack{c.plan})
	var diags diag.Diagnostics
	for _, to := range family {
		for _, from := range family {
			for _, arrival := range to.added {
				i := slices.IndexFunc(from.removed, func(removal moveCandidate) bool {
					return removal.typeName == arrival.typeName && removal.stack != arrival.stack && (removal.id == arrival.id || sharesName(removal, arrival))
				})
				if i < 0 {
					continue
				}
				d := diag.Diagnostic{
					Severity: diag.Error, Stack: arrival.stack, LogicalID: arrival.id,
					Summary: fmt.Sprintf("%s (%s) would move here from stack %s", arrival.id, arrival.typeName, from.removed[i].stack),
				}
				switch {
				case sharesName(from.removed[i], arrival):
					d.Detail = "it would be created before the deployed one is deleted, and both have the same name"
					d = d.WithNext("Move it with ", diag.Slipway("refactor").Flags("--write"), " first, or give it another name.")
				case from.removed[i].stateful && !c.req.Options.ForceStatefulRecreation:
					d.Code = codes.DataLoss
					d.Detail = "it would be recreated without the data of the deployed one"
					d = d.WithNext("Move it with ", diag.Slipway("refactor").Flags("--write"), " first, or pass --force-stateful-recreation if that is meant.")
				default:
					continue
				}
				diags = append(diags, d)
			}
		}
	}
	return diags
}

func sharesName(a, b moveCandidate) bool {
	return slices.ContainsFunc(a.names, func(name string) bool { return slices.Contains(b.names, name) })
}
