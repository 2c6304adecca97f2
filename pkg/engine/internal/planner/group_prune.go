package planner

import (
	"cmp"
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// deployedCount returns how many stacks of a request are not pruned. They come first.
func deployedCount(stacks []request.Stack) int {
	if i := slices.IndexFunc(stacks, func(s request.Stack) bool { return s.Part.Pruned }); i >= 0 {
		return i
	}
	return len(stacks)
}

// planPruned plans the destroy of the stacks that a deploy prunes, and withdraws their exports from the plans of the other stacks.
func (planner Planner) planPruned(ctx context.Context, at situation, req request.Request, earlier *resolver.EarlierStacks) ([]*Stack, diag.Diagnostics, error) {
	req.Stacks = req.Stacks[deployedCount(req.Stacks):]
	if at.command != runlog.CommandDeploy || len(req.Stacks) == 0 {
		return nil, nil, nil
	}
	req.Command = runlog.CommandPlan
	req.Of = runlog.CommandDestroy
	plans, diags, err := planner.inOrder(ctx, req)
	for _, p := range plans {
		p.destroyedLast = true
	}
	for _, p := range withNested(plans) {
		var withdrawn diff.OutputSet
		for name := range p.exported {
			withdrawn.Changes = append(withdrawn.Changes, diff.OutputChange{Name: name, Export: true, Kind: "remove"})
		}
		earlier.Add(request.Stack{StackRef: p.ref()}, withdrawn, nil, nil)
		_, p.removed = moveCandidates(nil, p.View.Stack, p.View.Changes, p.current, nil)
	}
	return plans, diags, err
}

// checkPrunedExports refuses to prune a stack that a stack outside the deployment reads.
func (d *deployment) checkPrunedExports(ctx context.Context) (diag.Diagnostics, error) {
	return d.Exports.GuardRemoval(ctx, d.req, d.req.Stacks[deployedCount(d.req.Stacks):], OtherAccounts(d.req, d.plans))
}

// checkPruned refuses to prune a stack whose outputs another stack still reads, or that the plan which was shown does not have.
func (d *deployment) checkPruned(ctx context.Context) (diags diag.Diagnostics, _ error) {
	req := d.req
	plans := d.plans
	first := deployedCount(req.Stacks)
	if first == len(req.Stacks) {
		return nil, nil
	}
	var shown runstore.PlanViews
	planRun := cmp.Or(req.PlanRun, req.ShownIn)
	if planRun != "" {
		if err := runstore.Get(ctx, d.Objects, runstore.ViewsKey(planRun), &shown); err != nil && !runstore.IsAbsent(err) {
			return nil, err
		}
	}
	readers := map[addrs.StackRef]string{}
	for _, p := range withNested(plans[:first]) {
		for _, read := range p.file.Facts.OutputsFrom {
			readers[addrs.StackRef{Account: p.View.Account, Region: read.SourceRegion, Name: read.SourceStack}] = p.View.Stack
		}
	}
	names := stackgroup.Names(req.App)
	for i, s := range req.Stacks[first:] {
		_, wasShown := shown.Bindings[runstore.StackID(s.StackRef)]
		switch p := plans[first+i]; {
		case planRun != "" && !wasShown && s.Part.Emptied:
			diags = append(diags, notShown(req, s, "", "the run would destroy stack "+s.Name+", and the plan that was shown does not", "it has been deployed since")...)
		case planRun != "" && !wasShown:
			diags = append(diags, notShown(req, s, "", "the run would prune stack "+s.Name+", and the plan that was shown does not", "it has joined the group since")...)
		case readers[s.StackRef] != "":
			refusal := diag.Diagnostic{
				Severity: diag.Error, Stack: s.Name, Summary: "stack " + readers[s.StackRef] + " still reads an output of " + s.Name,
				Next: "Remove the reference, or deploy without --prune.",
			}
			if s.Part.Emptied {
				refusal.Next = "Remove the reference, or keep a resource in the stack."
			}
			diags = append(diags, refusal)
		case s.Part.Emptied: // It is a stack of this app.
		case req.Options.Context != "" && p.current != nil && !req.Options.Group.Preview && isStranger(p, plans[:first], names):
			diags = append(diags, stackgroup.NothingInCommon(req.Options.Group.Name, s.StackRef, stackgroup.ReadData(ctx, d.States, s.StackRef)))
		}
	}
	return diags, nil
}

// orderPruned makes the pruned stacks of a deploy wait for all deployed stacks, and for the pruned stacks that depend on them.
func (planner Planner) orderPruned(ctx context.Context, stacks []request.Stack, others resolver.OtherAccounts) ([]request.Stack, error) {
	first := deployedCount(stacks)
	pruned, err := planner.Exports.ReadersFirst(ctx, stacks[first:], others)
	if err != nil {
		return nil, err
	}
	dependents := map[string][]string{}
	for _, s := range pruned {
		for _, id := range s.DependsOn {
			dependents[id] = append(dependents[id], s.ID())
		}
	}
	for i, s := range pruned {
		pruned[i].DependsOn = append(collections.Map(stacks[:first], request.Stack.ID), dependents[s.ID()]...)
	}
	return slices.Concat(stacks[:first], pruned), nil
}

// isStranger reports whether a pruned stack has never been synthesized together with a stack of the app.
func isStranger(p *Stack, deployed []*Stack, names map[string]bool) bool {
	return (p.app == nil || p.app.Unrelated(names)) && !slices.ContainsFunc(deployed, func(other *Stack) bool {
		return other.app != nil && slices.Contains(slices.Concat(other.app.Siblings, other.app.Left), p.ref())
	})
}

// withoutPrunes returns the stacks of a deploy that leaves its prunes to a later one. Its deferred cleanups no longer wait for them.
func withoutPrunes(stacks []request.Stack, cleanups map[string][]string) []request.Stack {
	first := deployedCount(stacks)
	for id, readers := range cleanups {
		cleanups[id] = slices.DeleteFunc(readers, func(reader string) bool {
			return slices.ContainsFunc(stacks[first:], func(s request.Stack) bool { return s.ID() == reader })
		})
	}
	return stacks[:first]
}
