package durable

import (
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
)

// listAllowed reports the changes of a step for which it does not ask, because its allowChange allows them.
func (t *turn) listAllowed(w Work, plans []plan.StackView) {
	names := collections.Map(plancheck.Allowed(plans, w.Options.AllowChange, w.Level), func(a plancheck.AllowedChange) string {
		return a.Change + " (" + a.Check + ")"
	})
	for some := range slices.Chunk(collections.SortUnique(names), namesPerWarning) {
		t.warn("the %s in %s has changes that allowChange allows: %s", w.Command, w.Environment(), strings.Join(some, ", "))
	}
}
