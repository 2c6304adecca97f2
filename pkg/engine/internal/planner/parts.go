package planner

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// deletePartsFirst deletes the parts of a resource that is deleted first together with it.
func (c *comparison) deletePartsFirst(context.Context) error {
	for i := range c.result.Changes {
		if change := &c.result.Changes[i]; len(change.DeletedBefore) > 0 { // Its slot is deleted too, so nothing can take that over.
			change.DeleteFirst = true
			change.Retain = false
			change.HeldBy = ""
		}
	}
	return nil
}

// warnOfReleased warns of a Delete that may harm a resource which has left the stack.
func (c *comparison) warnOfReleased() (diags diag.Diagnostics) {
	for _, change := range c.result.Changes {
		if left := customresource.LeftBy(workingstate.Entry(c.working.Persisted, change.LogicalID)); left != "" && change.Action == diff.ActionDelete && !change.Retain {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, LogicalID: change.LogicalID, Summary: "the handler of " + change.LogicalID + " gets a Delete, which may affect " + left,
				Detail: "that resource was moved or released without this custom resource",
			}.WithNext("To send no Delete, release it with ", addrs.RemoveCommand(c.stack.StackRef, change.LogicalID), "."))
		}
	}
	return diags
}

// checkDistantParts refuses a deploy that would lose a part of a resource which it deletes first. It searches the stacks of the account and
// region for parts that the plan does not delete first.
func (c *comparison) checkDistantParts(ctx context.Context) (diags diag.Diagnostics, _ error) {
	var wholes []string
	handled := map[string]bool{}
	for _, change := range c.result.Changes {
		handled[change.LogicalID] = change.DeleteFirst
		if change.DeleteFirst && change.Action == diff.ActionReplace {
			wholes = append(wholes, change.LogicalID)
		}
	}
	if len(wholes) == 0 || !c.req.Options.Replace {
		return nil, nil
	}
	stacks, err := c.States.ListAccount(ctx, c.stack.Account)
	if err != nil {
		return nil, err
	}
	for _, at := range stacks {
		if at.Region != c.stack.Region {
			continue
		}
		rec, err := c.States.Of(at).Look(ctx)
		if _, failed := runstore.AsDiagnostics(err); failed != nil && !state.IsNotFound(err) {
			return nil, failed
		} else if err != nil {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
			i := slices.IndexFunc(wholes, func(whole string) bool {
				return physical.IsDistantPart(rec.Resources[id], c.working.Persisted.Resources[whole])
			})
			if i >= 0 && (at.Name != c.stack.Name || !handled[id]) {
				diags = append(diags, diag.Diagnostic{
					Severity: diag.Error, LogicalID: wholes[i], Summary: wholes[i] + " can't be deleted first, because " + at.Name + "/" + id + " is a part of it",
					Detail: "Slipway recreates only the parts that refer to it in its own stack",
					Next:   "Give the resource another name, or remove that part for one deploy.",
				})
			}
		}
	}
	return diags, nil
}

// orderContested lets resources take over what others give up. The updates of such a type run one after another, because each may move
// another resource out of its way.
func (c *comparison) orderContested(context.Context) error {
	file := &c.plan.file
	last := map[string]string{}
	for _, change := range c.result.Changes {
		contested := resourcetype.Of(change.Type).Contested
		moves := change.Action == diff.ActionUpdate && slices.ContainsFunc(change.Changes, func(pc diff.PropertyChange) bool { return pc.Path == contested })
		if contested == "" || (!moves && change.Action != diff.ActionDelete) {
			continue
		}
		file.Yielding = collections.Merge(file.Yielding)
		file.Yielding[change.Type] = append(file.Yielding[change.Type], c.working.Persisted.Resources[change.LogicalID].PhysicalID)
		i := slices.IndexFunc(file.Plan.Operations, func(op plan.Operation) bool { return op.ID == change.LogicalID })
		if !moves || i < 0 {
			continue
		}
		if before := last[change.Type]; before != "" && !file.Plan.WithDependents([]string{change.LogicalID})[before] {
			file.Plan.Operations[i].DependsOn = collections.SortUnique(append(slices.Clone(file.Plan.Operations[i].DependsOn), before))
		}
		last[change.Type] = change.LogicalID
	}
	return nil
}
