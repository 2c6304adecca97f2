package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// warnOfUnreusable names `slipway rollback` if a template fits the resource that a failed deploy has replaced, and the deploy still creates
// another one. A deploy does not reuse a resource that has a redacted property, such as a database with a NoEcho password.
func (c *comparison) warnOfUnreusable(ctx context.Context) (diags diag.Diagnostics, _ error) {
	fitting := slices.DeleteFunc(slices.Clone(c.pending), func(old state.OldHalf) bool { return !c.fitsButForSecret(old) })
	if len(fitting) == 0 || c.lacksJournal {
		return nil, nil
	}

	journal, _, err := c.States.Of(c.stack.State()).LoadJournal(ctx)
	if err != nil {
		return nil, nil //nolint:nilerr // checkJournal reports a journal that can't be read
	}

	for _, old := range fitting {
		revertible := slices.ContainsFunc(plan.OldHalves(journal), func(r *state.Resource) bool { return r.PhysicalID == old.Resource.PhysicalID })
		if !revertible {
			continue
		}
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, LogicalID: old.LogicalID,
			Summary: "the deploy creates another resource, and does not switch back to " + old.Resource.PhysicalID,
			Detail:  "the state does not keep its secret " + plan.Unrestorable(old.Resource) + ", so the plan can't compare it with the template",
		}.WithNext("To switch back to it, run ", diag.Slipway("rollback").On(addrs.Outermost(c.stack.StackRef)), " instead."))
	}
	return diags, nil
}

// fitsButForSecret reports whether the deploy replaces a resource although only a secret keeps it from reusing the given old one.
func (c *comparison) fitsButForSecret(old state.OldHalf) bool {
	r := old.Resource
	if old.Remnant || plan.Unrestorable(r) == "" {
		return false
	}
	replaced := slices.ContainsFunc(c.result.Changes, func(change diff.Change) bool {
		return change.LogicalID == old.LogicalID && change.Type == r.ResourceType && change.Action == diff.ActionReplace
	})
	if !replaced {
		return false
	}

	t, _ := c.facts.Types.Lookup(r.ResourceType)
	action, _ := diff.Reassess(t, r.ResourceType, r.Properties, redactedIn(c.result, old.LogicalID))
	return action != diff.ActionReplace
}
