package planview

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// Shown has the warnings that add nothing to the view of some plans. Whoever shows that view leaves them out. A nil Shown has none.
type Shown map[shownWarning]bool

type shownWarning struct{ code, stack, logicalID, path string }

// ShownBy returns the warnings that the view of some plans shows.
func ShownBy(list []plan.StackView) Shown {
	shown := Shown{}
	for _, v := range list {
		if planrisk.Undecided(v) != "" {
			shown[shownWarning{code: codes.NotCompared, stack: v.Stack}] = true
			continue
		}
		for _, c := range v.Changes {
			add := func(code, path string) { shown[shownWarning{code, v.Stack, c.LogicalID, path}] = true }
			if plancheck.Moves(c) {
				shown[shownWarning{code: codes.ResourcesMoved}] = true
			}
			if c.Retain && c.RetainedID != "" {
				add(codes.ResourceRetained, "")
			}
			// The warnings for a new type and for a part have advice of their own.
			if len(diff.StatefulReplacements([]diff.Change{c})) > 0 && c.OldType == "" && len(c.DeletedBefore) == 0 && c.HeldBy == "" {
				add(codes.DataLoss, "")
			}
			if c.Action == diff.ActionUpdate {
				for _, loss := range c.Losses() {
					add(codes.UpdateSideEffect, "Properties."+loss.Property)
				}
			}
		}
	}
	return shown
}

// Has reports whether a diagnostic is one of the warnings.
func (s Shown) Has(d diag.Diagnostic) bool {
	key := shownWarning{d.Code, d.Stack, d.LogicalID, d.Path}
	switch d.Code {
	case codes.ResourcesMoved:
		key = shownWarning{code: d.Code}
	case codes.ResourceRetained:
		if d.Detail != "" { // It also says why the stack does not use the resource again.
			return false
		}
	case codes.UpdateSideEffect, codes.NotCompared:
		if d.Next != "" {
			return false
		}
	}
	return d.Severity == diag.Warning && s[key]
}

// Others returns the diagnostics that are not among the warnings.
func (s Shown) Others(list diag.Diagnostics) diag.Diagnostics {
	return slices.DeleteFunc(slices.Clone(list), s.Has)
}

// Refusal returns the decision that is left to the reader if one of the shown warnings would be an error in a deploy, and otherwise "".
func (s Shown) Refusal(list diag.Diagnostics) string {
	if slices.ContainsFunc(list, func(d diag.Diagnostic) bool { return d.Code == codes.DataLoss && s.Has(d) }) {
		return "A deploy refuses this. Revert the change, or pass --force-stateful-recreation."
	}
	return ""
}
