package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// awaitForAccess is the revision for a deploy that removes access while an earlier run has left a resource unstable. It takes over the wait
// for that resource, because postponing the removal would end the deploy as PARTIAL. It does not wait for one that is failing.
func (d *deployment) awaitForAccess(context.Context) (revised bool, _ error) {
	all := withNested(d.plans)
	hasUnseen := slices.ContainsFunc(all, func(p *Stack) bool { return len(p.unseen) > 0 })
	if !hasUnseen || d.at.command != runlog.CommandDeploy || d.req.Options.Wait != provider.WaitDefault || d.diags.HasErrors() {
		return false, nil
	}

	removers := slices.DeleteFunc(slices.Clone(all), func(p *Stack) bool { return !p.removesAccess() })
	follows := d.cleanupOrder(all)
	for _, p := range all {
		waitsForIt := func(remover *Stack) bool { return follows(runstore.StackID(remover.ref()), runstore.StackID(p.ref())) }
		for id, r := range p.unseen {
			path := crossstack.Path(p.View.Stack, id)
			if !r.failing && !slices.Contains(d.awaited, path) && slices.ContainsFunc(removers, waitsForIt) {
				d.awaited = collections.SortUnique(append(d.awaited, path))
				revised = true
			}
		}
	}

	if revised {
		d.forgetPrediction()
	}
	return revised, nil
}

// removesAccess reports whether a plan is certain to delete a role, a policy, a permission, a rule or a credential.
func (p *Stack) removesAccess() bool {
	certain := diff.CertaintyOf(p.View.Changes)
	return slices.ContainsFunc(p.View.Changes, func(c diff.Change) bool {
		deletes := !c.Retain && (c.Action == diff.ActionDelete || certain.Replaces(c))
		return deletes && diff.GrantsAccess(p.leavingEntry(c))
	})
}

// leavingEntry returns the entry of the deployed resource that a change removes or replaces, or nil.
func (p *Stack) leavingEntry(c diff.Change) *state.Resource {
	for _, old := range p.unused {
		if old.LogicalID == c.LogicalID && old.Resource.PhysicalID == c.Leftover {
			return old.Resource
		}
	}
	return workingstate.Entry(p.current, c.LogicalID)
}
