package views

import (
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
)

// Unchanged reports whether a stack was compared, and nothing differs.
func Unchanged(v plan.StackView) bool {
	return len(v.Replay) == 0 && plancheck.Count([]plan.StackView{v}) == plancheck.Counts{Unchanged: v.Unchanged}
}
