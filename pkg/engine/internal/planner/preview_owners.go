package planner

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/resource/slot"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// A preview owns only what it has created. It does not own a setting that it would overwrite, or a later resource of the same name.

// checkPreview refuses a deploy of a preview that would change something which it does not own.
func (c *comparison) checkPreview(ctx context.Context) (diags diag.Diagnostics, _ error) {
	if !c.req.Options.Group.Preview {
		return nil, nil
	}
	wanted := c.wantedSlots()
	touched := map[string]state.OldHalf{}
	for _, change := range c.result.Changes {
		if change.Action == diff.ActionNone {
			continue
		}
		if was := c.working.Record.Resources[change.LogicalID]; was != nil {
			touched[stackgroup.KeyOf(was)] = state.OldHalf{LogicalID: change.LogicalID, Resource: was}
		}
		refused, err := c.refuseOverwrite(ctx, change, wanted[change.LogicalID])
		if err != nil {
			return nil, err
		}
		diags = append(diags, refused...)
	}
	for _, old := range c.pending {
		touched[stackgroup.KeyOf(old.Resource)] = old
	}
	lost, err := c.lostByPreview(ctx, c.stack, touched)
	for _, key := range lost {
		id := touched[key].LogicalID
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, LogicalID: id, Summary: key + " is no longer the resource that the preview has created",
		}.WithNext("Run ", addrs.RemoveCommand(c.stack.StackRef, id), ", and put the preview's name into the resource's name."))
	}
	return diags, err
}

// refuseOverwrite reads the slots that a resource would newly fill.
func (c *comparison) refuseOverwrite(ctx context.Context, change diff.Change, w wantedSlot) (diags diag.Diagnostics, _ error) {
	all := slot.Of(c.stack.Region, w.Type, w.Properties)
	t, known := c.facts.Types.Lookup(w.Type)
	for _, s := range all {
		if !known || s.Pending || s.Shared || len(s.Parts) == 0 || change.TakesOver != "" || c.ownsTarget(s) {
			continue
		}
		if s.IsHidden() && !c.keepsHiddenSlot(change, s) {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Error, LogicalID: change.LogicalID, Summary: "the preview might overwrite the " + s.String(),
				Detail: "a secret, or an SSM parameter that is missing or can't be read, hides the target",
				Next:   "Name the target with a literal or with a plain SSM parameter that the plan can read, or leave the resource out of previews.",
			})
		}
		if s.IsHidden() || c.ownsSlot(s) {
			continue
		}

		properties, _ := slot.Without(w.Properties, slices.DeleteFunc(slices.Clone(all), func(other slot.Slot) bool { return other.Same(s) || len(other.Parts) == 0 }))
		route, err := c.route(c.req.Options, c.facts.Types, nil, change.LogicalID, w.Type, properties)
		if err != nil {
			continue // checkRoute reports it
		}
		described := physical.Described{Type: t, Account: c.stack.Account, Region: c.stack.Region, Properties: properties}
		entry := &state.Resource{ResourceType: w.Type, PhysicalID: cmp.Or(described.Name(), s.Parts[0]), Properties: properties, ProvisionedBy: string(route)}
		d := diag.Diagnostic{
			Severity: diag.Error, LogicalID: change.LogicalID, Summary: "the preview would overwrite the " + s.String(),
			Detail: "its destroy could not bring that back", Next: "Give the preview a target of its own, or leave the resource out of previews.",
		}
		switch _, err := c.Live.Read(ctx, c.stack.StackRef, entry, provider.Request{}); {
		case provider.IsThrottled(err) || provider.IsUnavailable(err):
			return nil, err
		case provider.KindOf(err) == provider.KindAccessDenied:
			d.Detail = "it is not known to be unset: " + err.Error()
			fallthrough
		case err == nil:
			diags = append(diags, d)
		}
	}
	return diags, nil
}

// ownsTarget reports whether the target of a slot is a resource of the stack.
func (c *comparison) ownsTarget(s slot.Slot) bool {
	for _, r := range c.working.Record.Resources {
		named := r.PhysicalID == s.Parts[0] || r.Attributes["Arn"] == any(s.Parts[0])
		if named && !slot.Occupies(r.ResourceType) {
			return true
		}
	}
	return false
}

// ownsSlot reports whether the stack has a slot already.
func (c *comparison) ownsSlot(s slot.Slot) bool {
	for _, r := range c.working.Record.Resources {
		if slices.ContainsFunc(slot.Of(c.stack.Region, r.ResourceType, r.ResolvedProperties()), s.Same) {
			return true
		}
	}
	return false
}

// keepsHiddenSlot reports whether a resource has a slot already.
func (c *comparison) keepsHiddenSlot(change diff.Change, s slot.Slot) bool {
	was := c.working.Record.Resources[change.LogicalID]
	if was == nil || !slices.ContainsFunc(slot.Of(c.stack.Region, was.ResourceType, was.ResolvedProperties()), s.Same) {
		return false
	}
	return !mayMoveUnseen(change, s)
}

// lostByPreview returns the sorted keys of those resources that another stack owns now, or that somebody has created anew. Only a custom
// name can come back in that way.
func (planner Planner) lostByPreview(ctx context.Context, s request.Stack, resources map[string]state.OldHalf) (lost []string, _ error) {
	named := maps.Clone(resources)
	maps.DeleteFunc(named, func(_ string, old state.OldHalf) bool {
		t, _ := schema.Lookup(old.Resource.ResourceType)
		_, name := diff.FixedName(t, old.Resource.Properties)
		return name == "" || slot.Occupies(t.Name)
	})
	unclaimed := maps.Clone(named)
	if err := planner.dropTakenOver(ctx, s, unclaimed); err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(named)) {
		r := unclaimed[key].Resource
		if r == nil {
			lost = append(lost, key)
			continue
		}
		live, err := planner.Live.Read(ctx, s.StackRef, r, provider.Request{Preview: true})
		switch {
		case provider.IsThrottled(err) || provider.IsUnavailable(err):
			return nil, err
		case err == nil && !stackgroup.SameInstance(r, live.Attributes, live.Mark):
			lost = append(lost, key)
		}
	}
	return lost, nil
}

// spareForeign keeps the destroy of a preview from deleting what is not its own, and the parts of that.
func (c *planning) spareForeign(ctx context.Context) error {
	ws := c.working
	p := c.plan
	if !ws.Group.Preview {
		return nil
	}
	all := map[string]state.OldHalf{}
	for _, old := range ws.AllUnused() {
		if !strings.HasSuffix(old.LogicalID, logsSuffix) {
			all[stackgroup.KeyOf(old.Resource)] = state.OldHalf{LogicalID: old.LogicalID, Resource: old.Resource}
		}
	}
	for id, r := range ws.Record.Resources {
		all[stackgroup.KeyOf(r)] = state.OldHalf{LogicalID: id, Resource: r}
	}
	lost, err := c.lostByPreview(ctx, c.stack, all)
	if err != nil {
		return err
	}
	spared := sharedSettings(ws.Record)
	for ids := collections.Map(lost, func(key string) string { return all[key].LogicalID }); len(ids) > 0; ids = ids[1:] {
		if !spared[ids[0]] {
			spared[ids[0]] = true
			ids = append(ids, physical.PartsOf(ws.Record.Resources, ids[0])...)
		}
	}
	for i, op := range p.file.Plan.Operations {
		if spared[strings.TrimSuffix(op.LogicalID, logsSuffix)] {
			p.file.Plan.Operations[i].Action = plan.ActionForget
			p.file.Plan.Operations[i].Retain = true
			c.diags = append(c.diags, diag.Diagnostic{
				Severity: diag.Warning, Code: "preview_not_owner", LogicalID: op.LogicalID, Summary: op.PhysicalID + " stays in AWS",
				Detail: "something outside the preview has or uses it now",
			})
		}
	}
	for i, change := range p.View.Changes {
		if spared[strings.TrimSuffix(change.LogicalID, logsSuffix)] {
			p.View.Changes[i].Retain = true
			p.View.Changes[i].HeldBy = "another owner"
		}
	}
	return nil
}

// blamePreviews adds to each error the preview whose stack or resource is in the way. A failed read only costs that advice.
func (planner Planner) blamePreviews(ctx context.Context, req request.Request, diags diag.Diagnostics) {
	if !diags.HasErrors() {
		return
	}
	groups, _ := planner.groups().Read(ctx)
	for _, g := range groups.Sorted() {
		for i, d := range diags {
			if g.Preview && g.Name != req.Options.Group.Name && d.Severity == diag.Error && d.Code != codes.StackInPreview &&
				slices.ContainsFunc(g.Stacks, func(e stackgroup.Entry) bool { return e.Name != d.Stack && planner.causes(ctx, e.StackRef, d) }) {
				data := stackgroup.ReadGroupData(ctx, planner.States, g).Sentence()
				inTheWay := diag.Say("Preview ", g.Name, " is in the way, and ", diag.Slipway("destroy").Option("--group", g.Name), " removes it.")
				diags[i] = d.WithNext(diag.Join(" ", inTheWay, diag.Say(data), d.NextText()))
			}
		}
	}
}

// causes reports whether an error names a stack, or a resource that the stack has created and whose name is in the way.
func (planner Planner) causes(ctx context.Context, stack addrs.StackRef, d diag.Diagnostic) bool {
	if d.Code != codes.NameTaken {
		return slices.Contains(strings.FieldsFunc(d.Summary+" "+d.Detail, func(r rune) bool { return strings.ContainsRune(" ,./~()", r) }), stack.Name)
	}
	found, _ := stackgroup.Inspect(ctx, planner.States, []addrs.StackRef{stack})
	for key, created := range found[0].Member.Created {
		if created && strings.Contains(" "+d.Detail+" ", " "+key+" ") {
			return true
		}
	}
	return false
}
