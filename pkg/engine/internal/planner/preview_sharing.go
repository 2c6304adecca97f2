package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/sharing"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// outsideUse is what a resource of a preview does to a resource outside the preview.
type outsideUse struct {
	sharing.Use
	plan      *Stack
	logicalID string
}

// findOutsideUses finds what the deploy of a preview consumes from or writes into, apart from the preview's own resources. It marks the
// changes that delete anything there.
func (d *deployment) findOutsideUses(ctx context.Context) {
	preview := d.req.Options.Group
	if !preview.Preview || d.at.command != runlog.CommandDeploy {
		return
	}
	own := sharing.NewOwned()
	var uses []outsideUse
	for _, p := range withNested(d.plans) {
		p.addResourcesTo(own)
		uses = append(uses, p.uses(preview.Name)...)
	}
	for _, to := range destinationsOf(ctx, d.req) {
		own.AddName(to.target.Account, to.target.Region, resourcetype.S3Bucket, to.target.Bucket)
	}
	isOwn := func(u outsideUse) bool { return own.Has(u.Use) }
	if uses = slices.DeleteFunc(uses, isOwn); len(uses) > 0 {
		d.addUnselectedTo(ctx, own)
	}
	d.outsideUses = slices.DeleteFunc(uses, isOwn)
	for _, u := range d.outsideUses {
		if u.Level == resourcetype.Deletes {
			u.markChange()
		}
	}
}

// addResourcesTo adds the resources that a stack has, and those that it is about to get.
func (p *Stack) addResourcesTo(own *sharing.Owned) {
	if p.current != nil {
		for _, r := range p.current.Resources {
			own.Add(p.View.Account, p.View.Region, r)
		}
	}
	for id, properties := range p.wanted {
		own.Add(p.View.Account, p.View.Region, &state.Resource{ResourceType: p.typeOf(id), Properties: properties})
	}
}

// typeOf returns the type of a resource of the template, or "".
func (p *Stack) typeOf(logicalID string) string {
	if t := p.input.Template; t != nil && t.Resources[logicalID] != nil {
		return t.Resources[logicalID].Type
	}
	return ""
}

// uses returns what the resources of a preview's stack do to any others.
func (p *Stack) uses(preview string) (uses []outsideUse) {
	isCustom := func(id string) bool { return resourcetype.IsCustom(p.typeOf(id)) }
	for _, id := range slices.Sorted(maps.Keys(p.wanted)) {
		for _, use := range sharing.Uses(sharing.Resource{Preview: preview, Type: p.typeOf(id), Properties: p.wanted[id], IsCustom: isCustom}) {
			uses = append(uses, outsideUse{Use: use, plan: p, logicalID: id})
		}
	}
	return uses
}

// addUnselectedTo adds the resources of the preview's stacks that the deployment leaves out. What can't be read counts as outside.
func (d *deployment) addUnselectedTo(ctx context.Context, own *sharing.Owned) {
	groups, _ := d.groups().Read(ctx)
	g := groups[d.req.Options.Group.Name]
	g.Stacks = slices.DeleteFunc(slices.Clone(g.Stacks), func(e stackgroup.Entry) bool {
		return slices.ContainsFunc(d.req.Stacks, func(s request.Stack) bool { return s.StackRef == e.StackRef })
	})
	refs := collections.Map(g.Stacks, func(e stackgroup.Entry) addrs.StackRef { return e.StackRef })
	found, _ := stackgroup.Inspect(ctx, d.States, refs)
	for i, stored := range found {
		if !stored.Member.Preview || stored.Member.Name != g.Name {
			continue
		}
		resources, _ := stackgroup.Resources(ctx, d.States, refs[i], stored.Record)
		for _, r := range resources {
			own.Add(refs[i].Account, refs[i].Region, r.Entry)
		}
	}
}

// markChange records a deletion in the change that starts it or repeats it. An unchanged resource has no change.
func (u outsideUse) markChange() {
	if !u.IsGuess() {
		u.plan.deletesOutside = collections.Merge(u.plan.deletesOutside, map[string]bool{u.logicalID: true})
	}

	changes := u.plan.View.Changes
	for i, c := range changes {
		effect := u.Verb + " " + u.Name()
		if c.LogicalID == u.logicalID && c.Leftover == "" && c.Action != diff.ActionNone && !slices.Contains(c.DeletesOutside, effect) {
			changes[i].DeletesOutside = append(changes[i].DeletesOutside, effect)
		}
	}
}

// warnOfOutsideUses names each outside resource that a stack of a preview uses. It leaves out a permission if it names what a resource of
// the stack does with that target.
func (d *deployment) warnOfOutsideUses() (diags diag.Diagnostics) {
	type subject struct {
		plan       *Stack
		verb, name string
	}
	acts := map[subject]bool{}
	for _, u := range d.outsideUses {
		if u.Level > resourcetype.Permitted {
			acts[subject{plan: u.plan, name: u.Target}] = true
		}
	}
	named := map[subject]bool{}
	for _, u := range d.outsideUses {
		about := subject{u.plan, u.Verb, u.Name()}
		if named[about] || (u.Level == resourcetype.Permitted && acts[subject{plan: u.plan, name: u.Target}]) {
			continue
		}
		named[about] = true
		warning := diag.Diagnostic{
			Severity: diag.Warning, Stack: u.plan.View.Stack, LogicalID: u.logicalID, Origin: u.plan.file.Display.Origins[u.logicalID],
			Summary: "the preview " + u.Verb + " " + u.Name() + ", which is outside the preview",
		}
		if u.Level == resourcetype.Deletes {
			warning.Next = "Give the preview a resource of its own, or leave this construct out of previews."
		}
		diags = append(diags, warning)
	}
	return diags
}
