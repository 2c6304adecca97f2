package planner

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/unfinished"
)

// No rollback has an unfinished target. A deploy that changes an unfinished resource runs as with --no-rollback, and `slipway rollback`
// refuses such a target. The plan decides both, because a nested stack may already have rolled back when its parent sees a failure.
// CloudFormation also updates a failed stack only without a rollback (https://github.com/aws/aws-cli/issues/6368).
//
// A service that the plan has read as failing counts as unfinished. The journal then has its earlier entry with that mark.

// planNoRollback turns the automatic rollback off if the deploy changes an unfinished resource. The outermost stack decides for its nested
// stacks.
func (c *comparison) planNoRollback(ctx context.Context) (err error) {
	c.markFailing()
	if c.req.Options.NoRollback || c.req.Cleanup {
		return nil
	}

	p := c.plan
	p.unfinishedTarget = c.changedUnfinished()
	if c.at.nested {
		return nil
	}
	if p.unfinishedTarget == "" {
		// The deployment has planned the nested stacks without the lock, perhaps while the deploy that hangs was still running.
		if p.unfinishedTarget, err = c.unfinishedBelow(ctx, c.stack.State(), c.keptEntries()); err != nil {
			return err
		}
	}

	p.file.NoRollback = p.unfinishedTarget != "" || c.req.Forecast.NoRollback
	if p.unfinishedTarget != "" {
		c.add(diag.Diagnostics{noRollbackWarning(p.unfinishedTarget)})
	}
	return nil
}

// markFailing sets plan.Operation.Failing.
func (c *comparison) markFailing() {
	ops := c.plan.file.Plan.Operations
	for i, op := range ops {
		ops[i].Failing = !isCleanup(op) && c.plan.unseen[op.LogicalID].failing
	}
}

// changedUnfinished returns the address of an unfinished resource that a rollback of the deploy would have to restore, or "". A rollback
// does not revert the takeover of a wait, and no rollback follows the deletes of the cleanup.
func (c *comparison) changedUnfinished() string {
	for _, change := range c.result.Changes {
		id := change.LogicalID
		entry := workingstate.Entry(c.working.Record, id)
		if unfinished.Of(entry) == nil {
			entry = workingstate.Entry(c.working.Persisted, id) // The deploy may use an earlier resource again.
		}

		onlyWaits := change.Unfinished && change.Resend == nil && !change.Adopted
		neverStable := unfinished.Of(entry) != nil || (entry != nil && c.plan.unseen[id].failing)
		if !neverStable || onlyWaits || (change.Action == diff.ActionDelete && !c.beginsEarly(id)) {
			continue
		}
		return addrs.InStack(c.stack.Name, id, entry.ConstructPath())
	}
	return ""
}

// beginsEarly reports whether a resource has an operation before the cleanup.
func (c *comparison) beginsEarly(logicalID string) bool {
	return slices.ContainsFunc(c.plan.file.Plan.Operations, func(op plan.Operation) bool { return op.LogicalID == logicalID && !isCleanup(op) })
}

// keptEntries returns the entries of the state whose logical IDs are still in the template.
func (c *comparison) keptEntries() map[string]*state.Resource {
	entries := maps.Clone(c.working.Record.Resources)
	maps.DeleteFunc(entries, func(id string, _ *state.Resource) bool {
		_, kept := c.result.Desired[id]
		return !kept
	})
	return entries
}

// unfinishedBelow returns the address of an unfinished resource in the nested stacks among some entries of a stack, or "". It reads only
// the states of nested stacks whose last deploy has not succeeded.
func (c *comparison) unfinishedBelow(ctx context.Context, parent addrs.StateAddress, entries map[string]*state.Resource) (string, error) {
	for _, stackID := range slices.Sorted(maps.Keys(entries)) {
		if entry := entries[stackID]; !workingstate.IsNested(entry) || len(entry.UnsettledProperties) == 0 {
			continue
		}

		at := nested.StateOf(parent, stackID)
		rec, err := c.States.Of(at).Look(ctx)
		if state.IsNotFound(err) {
			continue
		}
		if err != nil {
			return "", err
		}

		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			if r := rec.Resources[id]; unfinished.Of(r) != nil {
				return addrs.InStack(at.Name, id, r.ConstructPath()), nil
			}
		}
		if address, err := c.unfinishedBelow(ctx, at, rec.Resources); address != "" || err != nil {
			return address, err
		}
	}
	return "", nil
}

// followUnfinishedNested turns the automatic rollback of an outermost stack off if one of its nested stacks changes an unfinished
// resource. It returns the warning, unless the stack's own plan has one.
func (p *Stack) followUnfinishedNested() diag.Diagnostics {
	i := slices.IndexFunc(p.Children, func(child *Stack) bool { return child.unfinishedTarget != "" })
	if i < 0 || p.file.NoRollback {
		return nil
	}

	p.Forecast.NoRollback = true
	p.file.NoRollback = true
	return diag.Diagnostics{noRollbackWarning(p.Children[i].unfinishedTarget)}.InStack(p.View.Stack)
}

// followFailingUncompared turns the automatic rollback of an outermost stack off if it or a nested stack could not be compared, and has a
// failing service. The run of a nested stack would find that too late. It returns the warning.
func (d *deployment) followFailingUncompared(ctx context.Context, s request.Stack, p *Stack) diag.Diagnostics {
	if d.Providers == nil || d.req.Options.NoRollback || p.file.NoRollback || p.isNew {
		return nil
	}

	for _, member := range withNested([]*Stack{p}) {
		if !member.isUndecided() {
			continue
		}

		at := addrs.StateAddress{StackRef: member.ref(), AccountPrefix: s.AccountPrefix}
		if address := d.findFailing(s.Acting(ctx, d.req.RunID), at); address != "" {
			p.Forecast.NoRollback = true
			p.file.NoRollback = true
			return diag.Diagnostics{noRollbackWarning(address)}.InStack(p.View.Stack)
		}
	}
	return nil
}

func noRollbackWarning(address string) diag.Diagnostic {
	return diag.Diagnostic{
		Severity: diag.Warning, Code: codes.Unfinished, Summary: "if this deploy fails, it is not rolled back",
		Detail: address + " is unfinished or failing, so a rollback would return to a version that has never been stable",
	}
}

// warnOfRepairs warns of each update that overwrites what may be a repair by hand of an unfinished resource. That is not shown as drift,
// because AWS may also return the earlier values while it is working.
func (d *deployment) warnOfRepairs() (diags diag.Diagnostics) {
	for _, u := range d.updates {
		names := u.seen.Subject.Repaired(u.write, u.seen.Live)
		if len(names) == 0 {
			continue
		}
		diags = append(diags, inAccount(u.stack, diag.Diagnostics{{
			Severity: diag.Warning, Stack: u.plan.View.Stack, LogicalID: u.seen.LogicalID,
			Summary: "the deploy may overwrite a repair by hand",
			Detail:  "AWS has another value for " + strings.Join(names, ", ") + " than the unfinished update has sent",
			Next:    "If somebody has repaired the resource, put that value into the app before you deploy.",
		}})...)
	}
	return diags
}
