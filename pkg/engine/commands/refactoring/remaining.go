package refactoring

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// remainder has the stateful resources that a deploy would drop or create after the moves of a refactor.
type remainder struct {
	dropped, created []location
	// pairs has the likely pairs among them, under both of their locations.
	pairs map[location]move
}

func (r *refactoring) wanted(p location) *draft.Resource { return r.drafts[p.stack].Wanted[p.id] }

// remainder must be called before the moves are applied. further are the moves that a deploy adds to them.
func (r *refactoring) remainder(further ...move) remainder {
	moved := map[location]bool{}
	for _, m := range slices.Concat(r.moves, further) {
		moved[m.from] = true
		moved[m.to] = true
	}
	left := remainder{pairs: map[location]move{}}
	left.dropped = slices.DeleteFunc(r.departed(), func(p location) bool { return moved[p] || !p.risksData() })
	left.created = slices.DeleteFunc(r.newcomers(), func(p location) bool { return moved[p] || !r.holdsData(p) })
	for _, m := range r.advised {
		if !moved[m.from] && !moved[m.to] && m.from.risksData() {
			left.pairs[m.from] = m
			left.pairs[m.to] = m
		}
	}
	return left
}

// holdsData reports whether a wanted resource is stateful. A retained log group and an instance of a cluster do not count, as for the level
// stateful.
func (r *refactoring) holdsData(p location) bool {
	want := r.wanted(p)
	if !want.Schema.Stateful && !diff.Stateful(&want.Record) {
		return false
	}
	retainsLogs := resourcetype.IsLogGroup(want.Type) && diff.Retained(want.Record.DeletionPolicy)
	return !retainsLogs && !planrisk.IsClusterMember(&want.Record)
}

// warnOfPairs names the pairs that are left to the user, those on weak evidence, and those that a deploy would replace all the same.
func (r *refactoring) warnOfPairs(further ...move) {
	moved := collections.Set(collections.Map(further, func(m move) location { return m.to }))
	for _, m := range r.moves {
		moved[m.to] = true
		r.warnOfReplacement(m)
		if r.byPath[m.to] && r.inferred[m.to] == m.from {
			r.warn("paired_by_path", m.to, r.nameOf(m.to)+" is paired with "+r.nameOfOld(m.from)+" only because their paths share a suffix",
				"If they are different resources, correct the entry in "+moves.FileName+".")
		}
	}
	for _, m := range r.advised {
		if !moved[m.to] && moves.MovesByEntry(r.declared(m.to)) && !r.onlyOfType[m] {
			r.warn("ambiguous_resource", m.to, "it is not certain which resource "+inPlan(r.declared(m.to))+" was, so it is left out",
				"If it was "+inPlan(m.from.deployed())+", pass --move "+r.address(m.from)+"="+r.address(m.to)+".")
		}
	}
	for _, to := range r.ambiguous {
		if !moved[to] && moves.MovesByEntry(r.declared(to)) {
			r.warn("ambiguous_resource", to, "it is not certain which resource "+inPlan(r.declared(to))+" was, so it is left out",
				"Several resources are alike. Name the right one with --move OLD="+r.address(to)+".")
		}
	}
}

func (r *refactoring) nameOf(p location) string    { return r.newAddress(p).String() }
func (r *refactoring) nameOfOld(p location) string { return r.oldAddress(p).String() }

// inPlan returns the name that a plan gives to a resource below its stack's heading.
func inPlan(r moves.Resource) string { return addrs.InStack(r.Stack, r.LogicalID, r.Path) }

// warnOfReplacement names the create-only properties that differ, with the values that keep the resource. The CDK derives some from the path.
func (r *refactoring) warnOfReplacement(m move) {
	action, changes := reassessKnown(m.from.recorded(), r.wanted(m.to))
	if action != diff.ActionReplace {
		return
	}
	var pins []string
	for _, c := range changes {
		if c.Replacement == schema.ReplaceNever {
			continue
		}
		value, err := json.Marshal(c.Old)
		if c.Old == nil || err != nil {
			pins = append(pins, "leave "+c.Path+" unset")
		} else {
			pins = append(pins, "set "+c.Path+" to "+string(value))
		}
	}
	r.warn("replacement_pending", m.to, "the next deploy would replace "+inPlan(r.declared(m.to))+" all the same",
		"To keep it, "+strings.Join(pins, " and ")+" in the app. That is its value in this environment.")
}

// describe returns the report's entries for a remainder.
func (r *refactoring) describe(left remainder) (list []tasks.Remaining) {
	add := func(action string, p location, resource moves.Resource, physicalID string) {
		entry := tasks.Remaining{
			Action: action, Stack: p.stack.Name, Account: p.stack.Account, Region: p.stack.Region, LogicalID: p.id, Type: resource.Type,
			PhysicalID: physicalID, Address: r.address(p), Path: r.pathAddress(p, resource),
		}
		if m, paired := left.pairs[p]; paired {
			entry.Move = r.address(m.from) + "=" + r.address(m.to)
			if from, to := r.pathAddress(m.from, m.from.deployed()), r.pathAddress(m.to, r.declared(m.to)); from != "" && to != "" && from != to {
				entry.MoveByPath = from + "=" + to
			}
		}
		list = append(list, entry)
	}
	for _, p := range left.dropped {
		add(tasks.Drop, p, p.deployed(), p.recorded().PhysicalID)
	}
	for _, p := range left.created {
		add(tasks.Create, p, r.declared(p), "")
	}
	return list
}

// address returns a location as --move takes it. It has the account and the region if another stack has the same name.
func (r *refactoring) address(p location) string {
	if slices.ContainsFunc(r.stacks, func(st *task.Stack) bool { return st != p.stack && st.Name == p.stack.Name }) {
		return p.stack.String() + "/" + p.id
	}
	return p.String()
}

// pathAddress is address with a construct path. It is "" if there is none, or if the address needs the account and the region.
func (r *refactoring) pathAddress(p location, resource moves.Resource) string {
	if r.address(p) != p.String() {
		return ""
	}
	return resource.DisplayPath()
}

// warnOfUndecided names the stacks for which the remainder is not known.
func (r *refactoring) warnOfUndecided() {
	for _, st := range r.stacks {
		if d := r.drafts[st]; d != nil && d.Template == nil {
			r.warn("stack_not_compared", location{stack: st}, "it is not known what a deploy would drop or create in stack "+st.Name+": "+d.Undecided,
				"Read the plan of that stack before you approve it.")
		}
	}
}
