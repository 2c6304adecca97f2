package planner

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file advises an import where that keeps a resource which no move can bring to its new address.

// adviceForNewType is for a resource that gets another type, as when the CDK's Table becomes a TableV2.
func adviceForNewType(stack addrs.StackRef, oldID, newID, physicalID string) diag.Text {
	return diag.Say("To keep the resource and its data under the new type, run ", addrs.RemoveCommand(stack, oldID), " and ",
		tasks.ImportCommand(stack, tasks.Finding{LogicalID: newID, PhysicalID: physicalID}), ".")
}

// withAdviceForNewTypes puts the import first in the advice of each refusal that only a change of type has caused.
func (c *comparison) withAdviceForNewTypes(diags diag.Diagnostics) diag.Diagnostics {
	for i, d := range diags {
		if d.Code != codes.ReplacementNameConflict && d.Code != codes.DataLoss {
			continue
		}
		oldID, old := c.underOtherType(d.LogicalID)
		if old == nil {
			continue
		}
		otherwise := " To get a new, empty one, give it another name."
		if d.Code == codes.DataLoss {
			otherwise = " To get a new, empty one, pass --force-stateful-recreation."
		}
		diags[i] = diags[i].WithNext(adviceForNewType(c.stack.StackRef, oldID, d.LogicalID, old.PhysicalID), otherwise)
	}
	return diags
}

// warnOfNewTypes advises the import for a change of type that is not refused, as when the old resource is retained.
func (c *comparison) warnOfNewTypes() (diags diag.Diagnostics) {
	for _, change := range c.result.Changes {
		if change.OldType == "" {
			continue
		}
		oldID, old := c.underOtherType(change.LogicalID)
		refused := func(d diag.Diagnostic) bool {
			return d.LogicalID == change.LogicalID && (d.Code == codes.ReplacementNameConflict || d.Code == codes.DataLoss)
		}
		if old == nil || slices.ContainsFunc(c.diags, refused) || slices.ContainsFunc(c.plan.lateErrors, refused) {
			continue
		}
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Warning, LogicalID: change.LogicalID, Summary: "the new type of " + change.LogicalID + " replaces it with an empty resource",
		}.WithNext(adviceForNewType(c.stack.StackRef, oldID, change.LogicalID, old.PhysicalID)))
	}
	return diags
}

// underOtherType returns the deployed resource that one of the template describes under another type: that with its logical ID, or a
// removed one with its custom name. The entry is nil if there is none.
func (c *comparison) underOtherType(id string) (oldID string, _ *state.Resource) {
	declared := c.template.Resources[id]
	if declared == nil {
		return "", nil
	}
	names := givenNames(c.facts.Types, declared.Type, c.result.Desired[id])
	for _, change := range c.result.Changes {
		old := workingstate.Entry(c.working.Persisted, change.LogicalID)
		if old == nil || old.ResourceType == declared.Type || resourcetype.Canonical(old.ResourceType) != resourcetype.Canonical(declared.Type) {
			continue
		}
		named := slices.Contains(names, old.PhysicalID)
		if (change.LogicalID == id && (named || len(names) == 0)) || (change.Action == diff.ActionDelete && named) {
			return change.LogicalID, old
		}
	}
	return "", nil
}

// adviceForOrphan is for a name that one of the stack's own orphans has. It is empty for any other.
func (p *Stack) adviceForOrphan(n newName, physicalID string) diag.Text {
	if p.current == nil || n.change.Action != diff.ActionCreate {
		return diag.Text{}
	}
	for _, o := range p.current.Orphans {
		if o.Resource.PhysicalID == physicalID && resourcetype.Canonical(o.Resource.ResourceType) == resourcetype.Canonical(n.change.Type) {
			return diag.Say("A rollback has left it as ", o.LogicalID, ". To use it, run ",
				tasks.ImportCommand(p.ref(), tasks.Finding{LogicalID: n.change.LogicalID, PhysicalID: physicalID}), ". To get a new one, give it another name.")
		}
	}
	return diag.Text{}
}

// adviceForRestored is for a store that gets the name of an existing one, as after a restore from a backup. It is empty for any other change.
func (p *Stack) adviceForRestored(n newName, physicalID string) diag.Text {
	if n.change.Action != diff.ActionReplace || !planrisk.IsStore(n.change.Type) || strings.HasSuffix(physicalID, scheduledForDeletion) {
		return diag.Text{}
	}
	id := n.change.LogicalID
	return diag.Say("If you have restored your data to ", n.text, ", run ", addrs.RemoveCommand(p.ref(), id), " and ",
		tasks.ImportCommand(p.ref(), tasks.Finding{LogicalID: id, PhysicalID: physicalID}),
		", and deploy again. The old resource stays in AWS. To get a new one instead, give it another name.")
}
