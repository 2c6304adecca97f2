package planner

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/run/internal/resolver"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// If other stacks still use a stack's old resources or exports, that stack is deployed in two runs. The first leaves out the cleanup, so
// replaced resources await deletion and removed ones stay in the state. The second is an ordinary deploy of the same template, after the
// other stacks. If the second run never happens, the next deploy finds the same work and shows it in its plan.

// Exchanges returns for each plan the values that the stack and its nested stacks exchange with other stacks.
func Exchanges(plans []*Stack) []resolver.ExportExchange {
	var all []resolver.ExportExchange
	for _, root := range plans {
		x, family := resolver.ExportExchange{Reads: root.Reads}, withNested([]*Stack{root})
		for _, p := range family {
			x.Importers = append(x.Importers, p.importers...)
		}
		x.Retires = slices.ContainsFunc(family, func(p *Stack) bool { return len(p.deletions()) > 0 }) &&
			slices.ContainsFunc(family, func(p *Stack) bool {
				return slices.ContainsFunc(p.Outputs.Changes, func(c diff.OutputChange) bool { return c.Kind != "add" })
			})
		all = append(all, x)
	}
	return all
}

// NestedWithCleanup lists the nested stacks that have work left after a deploy whose cleanup was deferred, and their nested ancestors.
func (p *Stack) NestedWithCleanup() (stacks []string) {
	dropped := func(c diff.OutputChange) bool { return c.Kind == "remove" }
	for _, inner := range p.Children {
		if inner.View.Nested.Gone || !slices.ContainsFunc(inner.file.Plan.Operations, isCleanup) && !slices.ContainsFunc(inner.Outputs.Changes, dropped) {
			continue
		}
		for ; inner.parent != nil; inner = inner.parent {
			stacks = append(stacks, runstore.StackID(inner.ref()))
		}
	}
	return stacks
}

func isCleanup(op plan.Operation) bool { return op.Phase == plan.PhaseCleanup }

// keepImported leaves the deletion of a replaced resource out of the plan while an importing stack still uses it. If all such stacks are
// part of the deployment, the deletion stays in the deployment's plan and the cleanup waits for them.
func (c *comparison) keepImported(ctx context.Context) error {
	var ids []string
	for _, old := range c.pending {
		if !old.Remnant {
			ids = append(ids, old.Resource.PhysicalID)
		}
	}
	if len(ids) == 0 || len(c.working.Record.Exports()) == 0 || c.req.DeferCleanup {
		return nil
	}
	users, err := c.Exports.Users(ctx, c.req, c.stack, ids)
	c.pending = slices.DeleteFunc(c.pending, func(old state.OldHalf) bool {
		for _, user := range users[old.Resource.PhysicalID] {
			if user.ID != "" && c.earlier != nil {
				c.plan.importers = append(c.plan.importers, resolver.Importer{ID: user.ID, UsesLeftover: true})
				continue
			}
			c.add(diag.Diagnostics{{
				Severity: diag.Warning, LogicalID: old.LogicalID, Summary: "the replaced " + old.Resource.PhysicalID + " is not deleted yet",
				Detail: "stack " + user.Stack + " imports from this stack and still uses it", Next: "Deploy that stack, together with this one or before it.",
			}})
			return true
		}
		return false
	})
	return err
}
