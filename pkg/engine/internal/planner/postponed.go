package planner

import (
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/stability"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
)

// No deployment gives up anything while one of its resources may serve an old configuration. It waits for those that it changes, or else it
// postpones. This file finds what a plan postpones for that reason. The sidecar lists it, and a later deploy performs it.

// postponeForUnstable marks the operations that need a full wait. It returns the deletes and releases that have to wait for a later deploy,
// by the name of the resource that has not been seen stable.
func (c *comparison) postponeForUnstable() map[string][]plan.Operation {
	if c.Providers == nil {
		return nil
	}

	p := c.plan
	grantFirst(&p.file.Plan)
	p.givesUp = slices.DeleteFunc(slices.Clone(p.file.Plan.Operations), func(op plan.Operation) bool { return !isCleanup(op) || !stability.GivesUp(op) })

	c.markPostponed()
	postponed := c.postponedEarlier()
	c.acceptStable(postponed)
	if !c.lacksJournal {
		postponed = nil // A deploy that has failed since may have used them again.
	}

	decision := c.awaitInStack(postponed)
	own := unstableIn(decision, c.req.Options.Wait, func(stability.Node) *Stack { return p })
	held, warnings := p.heldBy(collections.Merge(c.req.Forecast.Unstable, own))
	c.add(warnings)
	c.add(c.warnOfUnseen(decision, held))
	return held
}

// postponeAcrossStacks tells each stack that gives something up which resources of the other stacks make it postpone that. follows is
// stability.Deployment.Follows.
func (d *deployment) postponeAcrossStacks(all []*Stack, decision stability.Decision, follows func(stack, other string) bool) {
	byID := map[string]*Stack{}
	for _, p := range all {
		byID[runstore.StackID(p.ref())] = p
	}

	for _, p := range all {
		if len(p.givesUp) == 0 && !p.dropsImports && !p.isUndecided() {
			continue
		}

		id := runstore.StackID(p.ref())
		precedes := func(other string) bool { return other != id && follows(id, other) }
		others := unstableIn(decision.In(precedes), d.req.Options.Wait, func(n stability.Node) *Stack { return byID[n.Stack] })
		if len(others) == 0 {
			continue
		}

		root := p.outermost()
		root.Forecast.Unstable = collections.Merge(root.Forecast.Unstable, others)
		_, warnings := p.heldBy(others)
		d.diags = append(d.diags, warnings.InStack(p.View.Stack)...)
	}
}

// unstableIn describes the resources that a decision leaves unstable, by path.
func unstableIn(decision stability.Decision, mode provider.WaitMode, planOf func(stability.Node) *Stack) map[string]crossstack.Unstable {
	all := map[string]crossstack.Unstable{}
	add := func(n stability.Node, why string) {
		stack := planOf(n).View.Stack
		earlier := slices.Contains(decision.Unseen, n)
		all[crossstack.Path(stack, n.Name)] = crossstack.Unstable{Stack: stack, LogicalID: n.Name, Earlier: earlier, Why: why}
	}

	for _, n := range decision.Unseen {
		add(n, planOf(n).unseen[n.Name].why)
	}
	for _, n := range decision.Changing {
		add(n, whyNotAwaited(mode, planOf(n), n.Name))
	}
	return all
}

func whyNotAwaited(mode provider.WaitMode, p *Stack, logicalID string) string {
	_, isUnseen := p.unseen[logicalID]
	switch {
	case mode == provider.WaitNone:
		return "--no-wait does not wait for the update of " + logicalID
	case p.stability.Watch && isUnseen:
		return "watch does not wait for " + logicalID + ", which is unfinished"
	}
	return "this deploy does not wait for the update of " + logicalID
}

// heldBy returns what a plan postpones because of each unstable resource, and the warnings about that. It names a resource of its own stack
// by its logical ID, and any other by its path.
func (p *Stack) heldBy(unstable map[string]crossstack.Unstable) (held map[string][]plan.Operation, warnings diag.Diagnostics) {
	held = map[string][]plan.Operation{}
	for _, path := range slices.Sorted(maps.Keys(unstable)) {
		u := unstable[path]
		name := path
		if u.Stack == p.View.Stack {
			name = u.LogicalID
		}

		// A new change does not postpone again what an earlier deploy has postponed.
		isDue := func(op plan.Operation) bool { return !u.Earlier && p.stability.Postponed[op.ID] }
		held[name] = slices.DeleteFunc(slices.Clone(p.givesUp), isDue)
		if slices.ContainsFunc(held[name], p.stability.WorthWaiting) {
			warnings = append(warnings, p.postponedWarning(name, held[name], u.Why))
		}
	}
	return held, warnings
}

// markPostponed marks the deletes in the view that an earlier deploy has postponed.
func (c *comparison) markPostponed() {
	changes := c.plan.View.Changes
	hasOld := map[string]bool{}
	for _, change := range changes {
		hasOld[change.LogicalID] = hasOld[change.LogicalID] || change.Leftover != ""
	}
	for i, change := range changes {
		// The sidecar names only the logical ID. If that has an old resource, the current one was not postponed.
		meant := change.Leftover != "" || !hasOld[change.LogicalID]
		changes[i].Postponed = change.Action == diff.ActionDelete && meant && c.working.Sidecar.InUse[change.LogicalID] != nil
	}
}

// postponedEarlier returns the IDs of the operations that an earlier deploy has postponed.
func (c *comparison) postponedEarlier() map[string]bool {
	ids := map[string]bool{}
	for _, op := range c.plan.file.Plan.Operations {
		// The sidecar names only the logical ID. If that has an old resource, the current one was not postponed.
		isCurrent := !op.Role().Old
		meant := isCurrent
		for _, old := range c.working.Cleanup {
			if old.LogicalID == op.LogicalID {
				meant = !isCurrent && (meant || old.Resource.PhysicalID == op.PhysicalID)
			}
		}
		ids[op.ID] = isCleanup(op) && meant && c.working.Sidecar.InUse[op.LogicalID] != nil
	}
	return ids
}

func (p *Stack) postponedWarning(user string, deletes []plan.Operation, why string) diag.Diagnostic {
	var ids []string
	for _, op := range deletes {
		if !op.Speculative || p.stability.WorthWaiting(op) {
			ids = append(ids, op.LogicalID)
		}
	}
	verb := "delete"
	later := "deletes them"
	if slices.ContainsFunc(deletes, func(op plan.Operation) bool { return op.Action == plan.ActionForget }) {
		verb = "delete or release"
		later = "does so"
	}

	slices.Sort(ids)
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codes.DeletePostponed, LogicalID: user,
		Summary: "this deploy does not " + verb + " " + strings.Join(slices.Compact(ids), ", ") + " yet", Detail: why,
		Next: "Deploy again when " + user + " is stable. That deploy " + later + ".",
	}
}
