package planner

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
)

// review checks the plan policies and the custom names of a stack and its nested stacks, and adds their outlines on request. checks is
// shared by the whole deployment.
func (planner Planner) review(ctx context.Context, req request.Request, s request.Stack, root *Stack, checks *preflight) diag.Diagnostics {
	var diags diag.Diagnostics
	for _, p := range append([]*Stack{root}, root.Children...) {
		diags = append(diags, planner.evaluatePolicies(ctx, req, p)...)
		taken := checks.checkNames(p)
		if !req.Options.Rehearse {
			diags = append(diags, taken...)
			root.nameProblems = append(root.nameProblems, taken...)
		}
		if !req.Options.Outline && !req.Options.Rehearse {
			continue
		}
		o := &plan.Outline{Basis: p.basis(s)}
		p.View.Outline = o
		if req.Options.Rehearse {
			o.Operations, o.After = p.file.Plan.Operations, slices.Concat(s.DependsOn, p.Reads)
			o.Routes = planner.routesOf(p, req.Options)
			var missing diag.Diagnostics
			o.Needs, missing = planner.checkPermissions(ctx, req, s, p)
			o.Obstacles = slices.Concat(taken, checks.checkQuotas(ctx, p.View).InStack(p.View.Stack), missing)
		}
	}
	return diags
}

// evaluatePolicies returns the violations of plan policies by a deploy or destroy. Policies don't apply to rollbacks.
func (planner Planner) evaluatePolicies(ctx context.Context, req request.Request, p *Stack) diag.Diagnostics {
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

// basis returns digests of a plan's inputs. s is the outermost stack, which also determines the parameters of a nested one.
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

// routesOf returns the route of each operation that has one, by operation ID.
func (planner Planner) routesOf(p *Stack, o request.Options) map[string]string {
	routes := map[string]string{}
	for _, op := range p.file.Plan.Operations {
		if route, err := planner.route(o, p.current, op.LogicalID, op.Type, p.wanted[op.ID]); err == nil {
			if route == provider.RouteCloudFormation {
				route = provider.RouteCloudControl // A rehearsal has no other figures for CloudFormation's handlers.
			}
			routes[op.ID] = string(route)
		}
	}
	return routes
}
