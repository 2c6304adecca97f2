package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// This file sets diff.Change.PairedWith. A recorded move also protects stateless resources, because a new API, VPC or topic has another
// address.

// recreations indexes the deletes and the creates of a deployment's plans.
type recreations struct {
	deletes, creates map[placedResource]plannedChange
}

// plannedChange is a change, and the plan that has it.
type plannedChange struct {
	*diff.Change
	in *Stack
}

func (d *deployment) newRecreations() recreations {
	r := recreations{deletes: map[placedResource]plannedChange{}, creates: map[placedResource]plannedChange{}}
	for _, p := range withNested(d.plans) {
		for i, c := range p.View.Changes {
			switch at := placed(p.ref(), p.resourceOf(c)); {
			case c.Action == diff.ActionDelete && c.Leftover == "" && c.HeldBy == "":
				r.deletes[at] = plannedChange{&p.View.Changes[i], p}
			case c.Action == diff.ActionCreate && !c.Adopted && c.Imported == "":
				r.creates[at] = plannedChange{&p.View.Changes[i], p}
			}
		}
	}
	return r
}

// misses returns the near misses of the stateless resources that the plans delete and create again, and that a move would keep.
func (r recreations) misses(near *moves.Near, d *deployment) (found [][]moves.NearMiss) {
	dropped, created := d.changed(func(p *Stack) (gone, added []moves.Resource) {
		for _, c := range p.View.Changes {
			resource := p.resourceOf(c)
			switch at := placed(p.ref(), resource); {
			case c.Stateful || planrisk.IsStateful(c.Type) || c.Leftover != "" || !moves.MovesByEntry(resource):
			case r.deletes[at].Change != nil:
				gone = append(gone, resource)
			case r.creates[at].Change != nil:
				added = append(added, resource)
			}
		}
		return gone, added
	})
	for _, misses := range near.Misses(dropped, created) {
		misses = slices.DeleteFunc(misses, func(m moves.NearMiss) bool {
			return m.Created == nil || !r.couldKeep(m.Dropped.In.StackRef, m.Dropped.Resource, m.Created.Resource)
		})
		if len(misses) > 0 {
			found = append(found, misses)
		}
	}
	return found
}

// couldKeep is false if the deploy would replace a resource even after its move, because a known create-only property differs.
func (r recreations) couldKeep(place addrs.StackRef, from, to moves.Resource) bool {
	deleted := r.deletes[placed(place, from)]
	created := r.creates[placed(place, to)]
	if from.Type != to.Type {
		return false
	}
	if deleted.Change == nil || created.Change == nil {
		return true
	}
	wanted := created.in.wanted[to.LogicalID]
	var unknown []string
	for name, value := range wanted {
		if intrinsic.HasUnknown(value) != nil {
			unknown = append(unknown, name)
		}
	}
	t, _ := created.in.file.Facts.Types.Lookup(to.Type)
	was := deleted.in.current.Resources[from.LogicalID].Properties
	action, _ := diff.Reassess(t, to.Type, collections.Omit(was, unknown...), collections.Omit(wanted, unknown...))
	return action != diff.ActionReplace
}

// mark records that a recorded move pairs a deployed resource with a new one.
func (r recreations) mark(place addrs.StackRef, from, to moves.Resource) {
	if deleted := r.deletes[placed(place, from)]; deleted.Change != nil {
		deleted.PairedWith = to.String()
	} else if created := r.creates[placed(place, to)]; created.Change != nil {
		created.PairedWith = from.String()
	}
}
