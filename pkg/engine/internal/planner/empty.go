package planner

import (
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// warnOfEmptyStacks returns a warning for each stack of a deploy whose template has no resources.
func (d *deployment) warnOfEmptyStacks() (diags diag.Diagnostics) {
	for _, s := range d.req.Skipped {
		diags = append(diags, diag.Diagnostic{Severity: diag.Warning, Summary: "stack " + s.Name + " has no resources, so it is skipped"})
	}
	for _, s := range d.req.Stacks {
		if s.Part.Emptied && s.Part.Pruned {
			diags = append(diags, diag.Diagnostic{
				Severity: diag.Warning, Summary: "stack " + s.Name + " has no resources any more, so the deploy destroys it",
			})
		}
	}
	return diags
}

// checkEmptiedMember refuses to destroy an empty stack through a deploy that could not update it, because it belongs to another group.
func checkEmptiedMember(s request.Stack, was stackgroup.Membership, spec stackgroup.Spec, data stackgroup.Data) diag.Diagnostics {
	otherGroup := was.Name != "" && spec.Name != "" && !spec.Change
	if !was.Preview && !spec.Preview && !otherGroup {
		return nil
	}
	detail := "it does not belong to " + stackgroup.Title(spec.Name, spec.Preview)
	if was.Name != "" {
		detail = "it belongs to " + stackgroup.Title(was.Name, was.Preview)
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Summary: "stack " + s.Name + " has no resources any more, but this deploy can't destroy it", Detail: detail,
	}}.WithNext(data.Sentence(), " Leave the stack out, or run ", diag.Slipway("destroy").On(s.StackRef), ".")
}
