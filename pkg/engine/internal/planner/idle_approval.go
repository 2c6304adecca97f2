package planner

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
)

// A deploy that changes nothing needs no approval. This file decides which deploys those are. The deployment applies it to each stack and
// its nested stacks. The stack's own run applies it again under the lock, and also closes the run in a dry run (see File.IfItWrites).

// codeHiddenChange is the code of the warning that says why a plan without changes needs an approval.
const codeHiddenChange = "approval_without_changes"

// asStored lists what a deploy has found to be as it is stored. It is zero unless the stack is deployed under an approval.
type asStored struct {
	template, inputs, role, group bool
	// settled is true if the stack has no rollback journal, and no resource that awaits a delete or an update.
	settled bool
}

// compareWithStored sets Stack.stored.
func (c *planning) compareWithStored(ctx context.Context) (err error) {
	p := c.plan
	ws := c.working
	if c.stack.Approval == nil || ws.Generation == nil || ws.Unmatched || !p.Idle() {
		return nil
	}
	gen := p.file.Generation()
	p.stored = asStored{
		template: gen.TemplateDigest == ws.Generation.TemplateDigest,
		// The parent passes these two, and its own plan shows whether they change.
		inputs:  c.at.nested || ws.HasInputs(gen, c.stack.TerminationProtection),
		role:    c.at.nested || ws.HasRole(c.stack.Role),
		settled: c.lacksJournal && len(ws.Cleanup)+len(ws.Stale)+len(ws.Sidecar.InUse) == 0,
	}
	p.stored.group, err = c.staysInGroup(ctx)
	return err
}

// staysInGroup reports whether a deploy leaves the stack's group as it is. The deploy of a preview postpones its expiry.
func (c *planning) staysInGroup(ctx context.Context) (bool, error) {
	o := c.req.Options
	if m := c.plan.file.Group.Membership; o.Group.Preview || (m != nil && *m != c.working.Group.Membership) {
		return false, nil
	}
	if o.Group.Name == "" || c.at.nested {
		return true, nil
	}
	all, err := c.groups().Read(ctx)
	g := all[o.Group.Name]
	return g.Context == o.Context && slices.ContainsFunc(g.Stacks, func(e stackgroup.Entry) bool {
		return e.StackRef == c.stack.StackRef && slices.Equal(e.DependsOn, c.stack.Part.DependsOn)
	}), err
}

// pendingWork returns the first reason why the deploy of one stack may change something, or "" if it is known to change nothing. s is the
// outermost stack of its family. Work that a plan can have without an operation needs a row here.
func (p *Stack) pendingWork(s request.Stack) string {
	f := p.file
	app := p.App
	if p.parent == nil {
		app = cmp.Or(app, s.Part.App)
	}
	for _, known := range []struct {
		idle      bool
		otherwise string
	}{
		{p.compared && p.undecided == "", "it has not been compared with its state"},
		{!p.isNew, "it is not deployed yet"},
		{len(p.moved) == 0, "a move of one of its resources is due"},
		{p.Idle() && !p.mustRun && !p.showsChanges(), "its resources or outputs may change when it runs"},
		{p.Occupant == "" && s.Displaces == "" && len(f.Slots) == 0, "its state or one of its resources has to be moved"},
		{f.FormerHold == "" || s.Restore.Reverts(), "the deploy ends the hold of a revert"},
		{f.IgnoredTags == nil, "its list of ignored tags changes"},
		{p.stored.template, "its template is not the stored one"},
		{p.stored.inputs, "its parameters, its termination protection or the values that it reads are not the stored ones"},
		{p.stored.role, "its role is not the stored one"},
		{p.stored.group, "its group or the expiry of its preview changes"},
		{!app.Supersedes(p.app), "its app has other stacks than before"},
		{p.stored.settled && len(f.Pending)+len(f.Held) == 0 && !f.ReleasesImports, "an earlier run has left a rollback journal or a cleanup"},
	} {
		if !known.idle {
			return known.otherwise
		}
	}
	return ""
}

func (p *Stack) showsChanges() bool { return plancheck.Count([]plan.StackView{p.View}).Any() }

// pendingWorkOfFamily is pendingWork for a stack, its nested stacks and its assets. toPublish has the IDs of the assets that the
// deployment publishes.
func (p *Stack) pendingWorkOfFamily(s request.Stack, toPublish map[string]bool) string {
	if why := p.pendingWork(s); why != "" {
		return why
	}
	for _, child := range p.Children {
		if why := child.pendingWork(s); why != "" {
			return "nested stack " + child.View.Stack + ": " + why
		}
	}
	if slices.ContainsFunc(s.Assets, func(id string) bool { return toPublish[id] }) {
		return "one of its assets may have to be published"
	}
	return ""
}

func assetIDs(list []request.Asset) map[string]bool {
	return collections.Set(collections.Map(list, func(a request.Asset) string { return a.ID }))
}

// IdleStacks returns the IDs of the stacks under an approval whose deploy changes nothing. req has the assets that the deployment
// publishes. plans has the plan of each of its stacks, or none if it only publishes.
func IdleStacks(req request.Request, plans []*Stack) map[string]bool {
	idle := map[string]bool{}
	toPublish := assetIDs(req.Assets)
	for i, p := range plans {
		idle[req.Stacks[i].ID()] = p.pendingWorkOfFamily(req.Stacks[i], toPublish) == ""
	}
	return idle
}

// warnOfHiddenChanges says why a stack needs an approval although its plan shows no changes.
func (d *deployment) warnOfHiddenChanges(ctx context.Context) (diags diag.Diagnostics, _ error) {
	var toPublish map[string]bool
	for i, s := range d.req.Stacks[:deployedCount(d.req.Stacks)] {
		if s.Approval == nil {
			continue
		}
		views := collections.Map(withNested(d.plans[i:i+1]), func(p *Stack) plan.StackView { return p.View })
		if counts := plancheck.Count(views); counts != (plancheck.Counts{Unchanged: counts.Unchanged}) || !approval.IsDue(*s.Approval, views) {
			continue
		}
		if toPublish == nil {
			toPublish = assetIDs(assetsToPublish(ctx, d.req, d.plans))
		}
		if why := d.plans[i].pendingWorkOfFamily(s, toPublish); why != "" {
			diags = append(diags, inAccount(s, diag.Diagnostics{hiddenChange(s, why)})...)
		}
	}
	return diags, nil
}

func hiddenChange(s request.Stack, why string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codeHiddenChange, Stack: s.Name, Summary: "the stack needs an approval although its plan shows no changes", Detail: why,
	}
}
