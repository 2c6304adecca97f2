package views

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
)

// PlanCounts says how many resources a plan would touch, by action.
type PlanCounts = plancheck.Counts

// CountPlan counts the changes in the plans of all stacks.
func CountPlan(list []plan.StackView) PlanCounts { return plancheck.Count(list) }

// Unchanged reports whether a stack was compared, and nothing differs.
func Unchanged(v plan.StackView) bool {
	return len(v.Replay) == 0 && CountPlan([]plan.StackView{v}) == PlanCounts{Unchanged: v.Unchanged}
}
