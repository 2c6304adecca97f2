package migrate

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/customresource"
	"github.com/slipway-cdk/slipway/internal/model/physical"
	"github.com/slipway-cdk/slipway/internal/model/resourcetype"
	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// matchPart finds the old location of a part that its traits don't identify, among the parts of a resource that has moved. The handler of a
// custom resource may differ. A function's version is the same only if the function is unchanged, apart from its tags.
func (r *refactoring) matchPart(d *stackDraft, want *wantedResource) (location, bool) {
	to := location{d.Stack, want.LogicalID}
	for _, m := range r.moves {
		if m.to.stack != d.Stack || !slices.Contains(want.Record.Dependencies, m.to.id) {
			continue
		}
		whole := d.Wanted[m.to.id]
		if resourcetype.Of(want.Type).HashedLogicalID && (!resourcetype.Of(whole.Type).IsFunction || !equalExcept("Tags", m.from.recorded(), whole)) {
			continue
		}
		for _, id := range physical.PartsOf(m.from.stack.Working.Persisted.Resources, m.from.id) {
			from := location{m.from.stack, id}
			moved := slices.ContainsFunc(r.moves, func(other move) bool { return other.from == from }) || slices.Contains(slices.Collect(maps.Values(r.mapped)), from)
			if !moved && r.removedFromApp(from) && equalExcept(customresource.ServiceToken, from.recorded(), want) {
				r.taken[from] = trait{rank: -1} // No trait can take it away again.
				r.moves = append(r.moves, move{from, to})
				r.uncertain = slices.DeleteFunc(r.uncertain, func(other move) bool { return other.to == to })
				return from, true
			}
		}
	}
	return location{}, false
}

func equalExcept(property string, was *state.Resource, want *wantedResource) bool {
	if was.ResourceType != want.Type || slices.ContainsFunc(want.Unknown, func(name string) bool { return name != property }) {
		return false
	}
	action, _ := diff.Reassess(want.Schema, want.Type, collections.Omit(was.Properties, property), collections.Omit(want.Record.Properties, property))
	return action == diff.ActionNone
}
