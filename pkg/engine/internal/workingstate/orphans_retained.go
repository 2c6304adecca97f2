package workingstate

import (
	"reflect"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// Reusable are resources that a deploy may use again although its state no longer tracks them, or has them only as orphans or pending
// deletions. The caller has checked that they exist and have no other owner.
type Reusable struct {
	// Entries are their state entries, by logical ID.
	Entries map[string]*state.Resource
	// Required is true if each takes the place of the present resource. Otherwise only Swap considers them.
	Required bool
}

// require adopts a resource, whatever the state has under its logical ID.
func (a *OrphanAdoption) require(ws *State, id string, r *state.Resource) {
	decision := ws.decideReuse(state.Orphan{LogicalID: id, Resource: r})
	decision.Resource = r
	if decision.Displaces == "" && ws.listed(id, r.PhysicalID) == nil {
		decision.Action = orphanAdopt
	}
	a.adopted[id] = r
	a.tried[r] = true
	a.Decisions = append(a.Decisions, decision)
}

// Import adopts a resource that no stack owns, under a logical ID that the state does not have.
func (a *OrphanAdoption) Import(id string, r *state.Resource) {
	decision := decisionFor(state.Orphan{LogicalID: id, Resource: r}, orphanAdopt)
	decision.Resource = r
	decision.Imported = true
	a.adopted[id] = r
	a.Decisions = append(a.Decisions, decision)
}

// track makes the resource of a decision an orphan, unless the state already has it.
func (ws *State) track(f OrphanDecision) {
	if f.Resource != nil && !physical.SameID(ws.Record.Resources[f.LogicalID], f.Resource) && !slices.ContainsFunc(ws.Unused(f.PhysicalID), f.matches) {
		ws.Record.Orphans = append(slices.Clone(ws.Record.Orphans), state.Orphan{LogicalID: f.LogicalID, Resource: f.Resource})
	}
}

// Refreshed returns an old state entry in which the properties are unsettled that have changed in AWS since. A deploy then sends them
// again. live are the properties that a read has returned, and unread names those that count as changed because it lacks them.
func Refreshed(entry *state.Resource, live map[string]any, unread []string) *state.Resource {
	fresh := *entry
	fresh.UnsettledProperties = slices.Concat(entry.UnsettledProperties, unread)
	for name, was := range entry.ObservedProperties {
		_, declared := entry.Properties[name]
		if now, reported := live[name]; declared && reported && !reflect.DeepEqual(was, now) {
			fresh.UnsettledProperties = append(fresh.UnsettledProperties, name)
		}
	}
	slices.Sort(fresh.UnsettledProperties)
	fresh.UnsettledProperties = slices.Compact(fresh.UnsettledProperties)
	return &fresh
}
