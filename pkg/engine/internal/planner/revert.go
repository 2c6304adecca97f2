package planner

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// A person's revert holds its stacks, and needs consent if it is not exact. Both are losses, so that everybody who asks about a loss asks
// about these too.

// Hold makes a person's revert hold the stack of its run. A run saves that before its first operation, so that it holds however the run ends.
func Hold(ws *workingstate.State, req request.Request) {
	if s := req.Stacks[0]; s.Return != nil && !s.Return.Automatic && s.Passed == nil && !req.Cleanup {
		ws.SetHeldBy(req.VaultRun())
	}
}

// markHold adds the loss of a deploy that changes a held stack.
func (f lossFinder) markHold(p *Stack) {
	held := p.file.FormerHold
	if held != "" && !Reverts(f.req) && (p.mustRun || slices.ContainsFunc(withNested([]*Stack{p}), (*Stack).changesApp)) {
		p.View.Losses = append(p.View.Losses, planrisk.Held(p.View.Stack, held))
	}
}

// changesApp reports whether a plan does more than to clean up after earlier runs.
func (p *Stack) changesApp() bool {
	view := p.View
	view.Changes = slices.DeleteFunc(slices.Clone(view.Changes), func(c diff.Change) bool { return c.Leftover != "" })
	counts := plancheck.Count([]plan.StackView{view})
	return len(p.moved) > 0 || counts != plancheck.Counts{Unchanged: counts.Unchanged, Later: counts.Later}
}

// markInexact adds a loss for each way in which the revert of a stack is not exact. Such a loss takes the place of its warning.
func (d *deployment) markInexact(s request.Stack, p *Stack) {
	if s.Return == nil {
		return
	}

	clauses := slices.Clone(s.Return.Inexact)
	d.diags = slices.DeleteFunc(d.diags, func(w diag.Diagnostic) bool {
		if w.Severity != diag.Warning || state.OutermostStack(w.Stack) != s.Name || (w.Account != "" && w.Account != s.Account) {
			return false
		}

		switch {
		case w.Code == codes.RevertDiffers && w.LogicalID != "":
			clauses = append(clauses, constructnames.Resource(w.Stack, w.LogicalID, w.Origin)+": "+w.Detail)
		case w.Code == codes.RevertDiffers:
			clauses = append(clauses, "in stack "+addrs.Title(w.Stack)+", "+w.Detail)
		case w.Code == codes.ExportInUse:
			clauses = append(clauses, "in stack "+addrs.Title(w.Stack)+", "+w.Summary)
		}
		return w.Code == codes.RevertDiffers
	})

	for _, clause := range clauses {
		p.View.Losses = append(p.View.Losses, planrisk.Inexact(s.Name, s.Return.Version, clause))
	}
}

func (d *deployment) warnOfChoice() diag.Diagnostics { return slices.Clone(d.req.Notes) }

// warnOfNothingToRollBack names the revert, which is what people mean if they roll back healthy stacks. The deployment then ends before it
// needs an approval.
func (d *deployment) warnOfNothingToRollBack() diag.Diagnostics {
	hasWork := func(p *Stack) bool { return p.Binding.Journal != "" || len(p.file.Plan.Operations) > 0 }
	if len(d.req.Reverts) > 0 || slices.ContainsFunc(d.plans, hasWork) {
		return nil
	}

	stacks := collections.Map(d.req.Stacks, func(s request.Stack) addrs.StackRef { return s.StackRef })
	return diag.Diagnostics{{
		Severity: diag.Warning, Summary: "there is nothing to roll back", Detail: "the last deploy of each stack succeeded or was rolled back",
	}}.WithNext("A revert goes back from a deploy that has succeeded. ", diag.Slipway("revert").On(stacks...).Flags("--list"), " shows the versions.")
}
