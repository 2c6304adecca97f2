package refactoring

import (
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/task"
)

// warnOfNestedStacks names the logical ID to pin for each nested stack that has got another one. Its resources move, but the nested stack
// itself does not, so its exports would be taken by the old one.
func (r *refactoring) warnOfNestedStacks() {
	parents := map[*task.Stack]location{}
	for _, d := range r.drafts {
		for id := range d.Working.Record.Resources {
			if old := r.byRef[d.NestedRef(id)]; old != nil {
				parents[old] = location{d.Stack, id}
			}
		}
		for id, inner := range d.Nested {
			parents[inner.Stack] = location{d.Stack, id}
		}
	}
	warned := map[location]bool{}
	for _, m := range r.moves {
		old, wasNested := parents[m.from.stack]
		now, isNested := parents[m.to.stack]
		if !wasNested || !isNested || old.stack != now.stack || warned[old] || !r.removedFromApp(old) || now.recorded() != nil {
			continue
		}
		warned[old] = true
		r.warn("replacement_pending", now, "the next deploy would create "+now.id+" as a new nested stack, which can't have the exports of the old one",
			"To keep the nested stack, call nestedStackResource.overrideLogicalId("+strconv.Quote(old.id)+") on it in the app, and run the refactor again.")
	}
}
