package planner

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// review has a planned stack and those nested in it judged and outlined, as far as the request asks for that. survey is that of the
// whole deployment.
func (planner Planner) review(ctx context.Context, req request.Request, s request.Stack, root *Stack, survey *Preflight) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, p := range append([]*Stack{root}, root.Children...) {
		diags = append(diags, planner.judge(ctx, req, p)...)
		if !req.Options.Outline && !req.Options.Rehearse {
			continue
		}
		o := &plan.Outline{Basis: p.basis(s)}
		if p.View.Outline = o; req.Options.Rehearse {
			o.Operations, o.After = p.file.Plan.Operations, slices.Concat(s.DependsOn, p.Reads)
			o.Routes = planner.routesOf(p, req.Options)
			o.Obstacles = survey.Of(ctx, p.View, p.wanted, p.file.Facts.Types)
		}
	}
	return diags
}

// judge returns what policies have against a deploy or destroy. Nothing keeps a failed one from being undone.
func (planner Planner) judge(ctx context.Context, req request.Request, p *Stack) diag.Diagnostics {
	command := req.Command
	if command == runlog.CommandPlan {
		command = req.Of
	}
	if len(req.Options.Policies) == 0 || command != runlog.CommandDeploy && command != runlog.CommandDestroy {
		return nil
	}
	if planner.Judge == nil {
		return diag.Diagnostics{{Severity: diag.Error, Stack: p.View.Stack, Summary: "policies can't be evaluated here"}}
	}
	diags := planner.Judge(ctx, req.Options.Policies, p.View, p.wanted)
	for i := range diags {
		diags[i].Severity = req.Options.Severity()
	}
	return diags
}

// basis digests what a plan was made from. s is the stack that was asked for, which also decides the parameters of a nested one.
func (p *Stack) basis(s request.Stack) plan.Basis {
	b := plan.Basis{
		Record: p.Binding.StateETag, Outside: p.file.Facts.OutsideDigest(),
		Template: runstore.Digest(fmt.Sprintf("%s %s %q %q %t", p.Binding.TemplateKey, p.Binding.Expanded, s.Tags, s.NotificationARNs, s.TerminationProtection)),
	}
	if p.View.Nested == nil {
		b.Parameters = p.Binding.Parameters
	}
	return b
}

// routesOf names the API of every operation that calls one.
func (planner Planner) routesOf(p *Stack, o request.Options) map[string]string {
	routes := map[string]string{}
	for _, op := range p.file.Plan.Operations {
		if route, err := planner.route(o, p.stands, op.LogicalID, op.Type, p.wanted[op.ID]); err == nil {
			routes[op.ID] = string(route)
		}
	}
	return routes
}
