package planner

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// review completes the final plans with what only the whole deployment shows, and judges them. ofFile has the findings on the app's moves.
func (d *deployment) review(ctx context.Context, ofFile diag.Diagnostics) error {
	if d.at.command == runlog.CommandDeploy && !d.diags.HasErrors() {
		if err := d.acrossStacks(ctx); err != nil {
			return err
		}
	}
	if d.at.command == runlog.CommandDestroy && !d.diags.HasErrors() {
		if err := d.forecastAPIs(ctx); err != nil {
			return err
		}
	}
	if d.at.command != runlog.CommandDestroy && !d.diags.HasErrors() && d.readsLive {
		d.shareRevisions()
		if err := d.judgeLive(ctx); err != nil {
			return err
		}
		if err := d.judge(ctx, ofLiveValues); err != nil {
			return err
		}
	}
	d.showMoves()
	if err := d.findOlderCommit(ctx); err != nil {
		return err
	}
	if err := slices.Concat(ofHistory, ofRequest).judge(ctx, d.at, d, &ofFile); err != nil {
		return err
	}
	d.diags = slices.Concat(ofFile, d.diags)
	if !d.diags.HasErrors() {
		d.awaitAcrossStacks()
		if err := d.reviewValid(ctx); err != nil {
			return err
		}
	}
	if d.sharing.changing {
		orderSharers(d.req, d.plans)
	}
	d.orderSubscribers()
	if err := d.loadUnseenLinks(ctx); err != nil {
		return err
	}
	d.orderPossibleMoves()
	if err := d.judge(ctx, ofSlots); err != nil {
		return err
	}
	for _, p := range withNested(d.plans) {
		p.slots.between = d.req.Slots
		d.diags = append(d.diags, p.lateErrors...)
	}
	d.blamePreviews(ctx, d.req, d.diags)
	return d.judge(ctx, ofOmitted)
}

// acrossStacks shows the prediction in the plans of a deploy, and gives each its forecast.
func (d *deployment) acrossStacks(ctx context.Context) error {
	req := d.req
	pr := d.prediction
	plans := d.plans
	all := withNested(plans)
	for _, p := range all {
		p.exportChanges = pr.exports[runstore.StackID(p.ref())]
	}
	others := OtherAccounts(req, plans)
	for i, s := range req.Stacks[:deployedCount(req.Stacks)] {
		plans[i].Forecast.Readers = others[s.StackRef]
		plans[i].Forecast.Replacements = pr.replacements[familyID(s.StackRef)]
		plans[i].Forecast.Redeployed = d.redeployed[familyID(s.StackRef)]
		plans[i].Forecast.Approved = isApproved(req, s)
		plans[i].Forecast.Awaited = pathsIn(s, d.awaited)
		plans[i].Forecast.Resent = pathsIn(s, d.resent)
		for _, p := range withNested(plans[i : i+1]) {
			plans[i].Forecast.Written = append(plans[i].Forecast.Written, p.file.Facts.WrittenSSM()...)
		}
		more, err := d.protectExports(ctx, req, s, plans[i], d.references())
		if err != nil {
			return err
		}
		more = append(more, plans[i].followUnfinishedNested()...)
		more = append(more, d.followFailingUncompared(ctx, s, plans[i])...)
		d.diags = append(d.diags, inAccount(s, more)...)
	}
	for _, p := range all {
		if expected, found := pr.changes[runstore.StackID(p.ref())]; found {
			d.showPredicted(p, expected)
		}
	}
	if err := d.findParameterReaders(ctx); err != nil {
		return err
	}
	markHandlerTargets(all)
	markSucceeded(all)
	if err := d.markSwitches(ctx, d.references()); err != nil {
		return err
	}
	if err := d.judge(ctx, ofApp); err != nil {
		return err
	}
	d.diags = append(d.diags, d.noticeLeft(ctx, req, plans)...)
	d.markSuccessors(ctx)
	if err := d.forecastAPIs(ctx); err != nil {
		return err
	}
	d.runNestedForPaths()
	return nil
}

// pathsIn returns those of some paths that are in a stack or its nested stacks.
func pathsIn(s request.Stack, paths []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return state.OutermostStack(path) != s.Name })
}

// reviewValid judges the plans of a deployment in which every stack could be planned.
func (d *deployment) reviewValid(ctx context.Context) (err error) {
	d.findOutsideUses(ctx)
	if err := d.findPredecessors(ctx); err != nil {
		return err
	}
	if err := d.findNearMisses(ctx); err != nil {
		return err
	}
	if err := d.judge(ctx, ofPlans, ofDestinations); err != nil {
		return err
	}
	if err := d.judgeNewStacks(ctx); err != nil {
		return err
	}
	if d.preflight, err = d.newPreflight(ctx, d.req, d.plans); err != nil {
		return err
	}
	if err := d.judge(ctx, ofTargets); err != nil {
		return err
	}
	for i, s := range d.req.Stacks {
		diags, err := d.reviewFamily(s.Acting(ctx, d.req.RunID), s, d.plans[i])
		if err != nil {
			return err
		}
		d.diags = append(d.diags, inAccount(s, diags)...)
	}
	return nil
}

// reviewFamily checks a stack and its nested stacks against the plan policies and the account, and adds their outlines on request.
func (d *deployment) reviewFamily(ctx context.Context, s request.Stack, root *Stack) (diags diag.Diagnostics, _ error) {
	req := d.req
	for _, p := range append([]*Stack{root}, root.Children...) {
		at := d.at
		at.nested = p != root
		violations, err := d.judgePlan(ctx, ofPolicies, at, req, s, p)
		if err != nil {
			return nil, err
		}
		diags = append(diags, violations...)
		obstacles, err := d.judgePlan(ctx, ofAccount, at, req, s, p)
		if err != nil {
			return nil, err
		}
		if !req.Options.Rehearse {
			diags = append(diags, obstacles...)
		}
		if !req.Options.Outline && !req.Options.Rehearse {
			continue
		}
		o := &plan.Outline{Basis: p.basis(s), NoRollback: p.outermost().file.NoRollback}
		p.View.Outline = o
		if req.Options.Rehearse {
			o.Operations, o.After = p.file.Plan.Operations, slices.Concat(s.DependsOn, p.Reads)
			o.Routes = d.routesOf(p, req.Options)
			o.Parents = p.numberParents()
			var missing diag.Diagnostics
			o.Needs, missing = d.checkPermissions(ctx, req, s, p)
			o.Obstacles = slices.Concat(obstacles, d.preflight.checkQuotas(ctx, p.View).InStack(p.View.Stack), missing)
		}
	}
	return diags, nil
}

func (c *planning) checkNames(ctx context.Context) (diag.Diagnostics, error) {
	return c.preflight.checkNames(ctx, c.plan), nil
}

// checkPolicies returns the violations of plan policies.
func (c *planning) checkPolicies(ctx context.Context) (diag.Diagnostics, error) {
	p := c.plan
	if len(c.req.Options.Policies) == 0 {
		return nil, nil
	}
	if c.Judge == nil {
		return nil, diag.Diagnostics{{Severity: diag.Error, Stack: p.View.Stack, Summary: "policies can't be evaluated here"}}
	}
	diags := c.Judge(ctx, c.req.Options.Policies, p.viewForPolicies(), p.wanted)
	for i := range diags {
		diags[i].Severity = diag.Error
	}
	return diags, nil
}

// basis returns digests of a plan's inputs. s is the outermost stack, which also determines the parameters of a nested one.
func (p *Stack) basis(s request.Stack) plan.Basis {
	b := plan.Basis{
		Record: p.Binding.StateETag, Outside: p.file.Facts.OutsideDigest(),
		Template: runstore.Digest(fmt.Sprintf("%s %s %q %q %t", p.Binding.TemplateKey, p.Binding.Expanded, s.Tags, s.NotificationARNs, s.TerminationProtection)),
	}
	if len(p.moved) > 0 {
		b.Template = runstore.Digest(b.Template, fmt.Sprint(p.moved))
	}
	if p.View.Nested == nil {
		b.Parameters = p.Binding.Parameters
	}
	return b
}

// routesOf returns the route of each operation that has one, by operation ID.
func (planner Planner) routesOf(p *Stack, o request.Options) map[string]string {
	routes := map[string]string{}
	for _, op := range p.file.Plan.Operations {
		if route, err := planner.route(o, p.file.Facts.Types, p.current, op.LogicalID, op.Type, p.wanted[op.ID]); err == nil {
			if route == provider.RouteCloudFormation {
				route = provider.RouteCloudControl // A rehearsal has no other figures for CloudFormation's handlers.
			}
			routes[op.ID] = string(route)
		}
	}
	return routes
}

// numberParents returns the value of plan.Outline.Parents.
func (p *Stack) numberParents() map[string]int {
	byID := map[string]int{}
	numbers := map[string]int{}
	for _, op := range p.file.Plan.Operations {
		parent := resourcetype.ParentOf(op.Type)
		if parent == nil {
			continue
		}
		properties := p.wanted[op.LogicalID]
		if r := workingstate.Entry(p.current, op.LogicalID); properties == nil && r != nil {
			properties = r.Properties
		}
		key := parent.Key(properties)
		for _, name := range parent.Properties {
			if unknown, isNew := properties[name].(intrinsic.Unknown); isNew && key == "" && len(unknown.Refs) > 0 {
				key, _, _ = strings.Cut(unknown.Refs[0], ".")
			}
		}
		if _, known := numbers[key]; !known {
			numbers[key] = len(numbers)
		}
		if key != "" {
			byID[op.LogicalID] = numbers[key]
		}
	}
	return byID
}
