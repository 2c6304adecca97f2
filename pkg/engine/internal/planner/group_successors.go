package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// This file sets diff.Change.Predecessor. When a stack is renamed, its stores start empty, and no value has to switch for the app to lose
// its data: the readers of a store are usually renamed with it. That is a guess, because the other stack may be a colleague's copy. Only a
// named group makes it a loss.

// markSuccessors marks the new stores of which a stack that has left the app has one with the same logical ID and type. It reads nothing
// unless a plan creates a store. A stack that can't be read is passed over, and noticeLeft reports it.
func (d *deployment) markSuccessors(ctx context.Context) {
	type key struct{ logicalID, typeName string }
	type newStore struct {
		plan   *Stack
		change *diff.Change
	}
	created := map[key][]newStore{}
	var creators []*Stack
	for _, root := range d.plans {
		for _, p := range withNested([]*Stack{root}) {
			for i, c := range p.View.Changes {
				if c.Action == diff.ActionCreate && !c.Adopted && c.Imported == "" && planrisk.IsStore(c.Type) {
					k := key{c.LogicalID, resourcetype.Canonical(c.Type)}
					created[k] = append(created[k], newStore{p, &p.View.Changes[i]})
					creators = append(creators, root)
				}
			}
		}
	}
	if len(created) == 0 || d.req.Options.Context == "" || len(d.req.App) == 0 {
		return
	}
	names := stackgroup.Names(d.req.App)
	planned := d.plansByStack()
	left := slices.DeleteFunc(d.formerStacks(ctx, slices.Compact(creators)), func(s addrs.StackRef) bool {
		return names[s.Name] || planned[s] != nil // The plan of a pruned stack shows what it loses.
	})
	found, _ := stackgroup.Inspect(ctx, d.States, left)
	group := d.req.Options.Group
	for i, ref := range left {
		// A stack of another group or preview is another copy of the app.
		ours := found[i].Member.Name == group.Name || (found[i].Member.Name == "" && !group.Preview)
		if !ours || found[i].App.TakenFrom(names) {
			continue
		}
		resources, err := stackgroup.Resources(ctx, d.States, ref, found[i].Record)
		if err != nil {
			continue
		}
		for _, r := range resources {
			for _, c := range created[key{r.LogicalID, resourcetype.Canonical(r.Entry.ResourceType)}] {
				if c.plan.groupSuccessors[r.LogicalID] {
					continue
				}
				c.change.Predecessor = ref.Name + r.Nested + "/" + construct.NewOrigin(r.Entry.ConstructPath(), "").Label(r.LogicalID)
				sharesGroup := group.Name != "" && found[i].Member.Name == group.Name
				c.plan.groupSuccessors = collections.Merge(c.plan.groupSuccessors, map[string]bool{r.LogicalID: sharesGroup})
			}
		}
	}
}

// formerStacks returns the stacks that the app is known to have had under the same context. The planned stacks and the group remember them.
// A new stack remembers nothing, so the stacks of its account that are not selected are read too.
func (d *deployment) formerStacks(ctx context.Context, creators []*Stack) (stacks []addrs.StackRef) {
	o := d.req.Options
	planned := d.plansByStack()
	remember := func(app *stackgroup.App) {
		if app != nil && app.Context == o.Context {
			stacks = slices.Concat(stacks, app.Left, app.Siblings)
		}
	}
	for _, p := range d.plans {
		remember(p.app)
	}
	var unselected []addrs.StackRef
	for _, p := range creators {
		for _, s := range stackgroup.Siblings(d.req.App, p.ref()) {
			if p.isNew && planned[s] == nil && s.Account == p.View.Account && !slices.Contains(unselected, s) {
				unselected = append(unselected, s)
			}
		}
	}
	found, _ := stackgroup.Inspect(ctx, d.States, unselected)
	for _, s := range found {
		remember(s.App)
	}
	if o.Group.Name != "" {
		all, _ := d.groups().Read(ctx) // checkGroup has reported an error.
		if g := all[o.Group.Name]; g.Context == o.Context {
			for _, member := range g.Stacks {
				stacks = append(stacks, member.StackRef)
			}
		}
	}
	return slices.Compact(slices.SortedFunc(slices.Values(stacks), stackgroup.Compare))
}
