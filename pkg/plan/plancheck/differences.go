package plancheck

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// Differences returns the plans without the changes that are no difference between the app and what is deployed. These are the postponed
// deletes of types that are free to keep, and the updates of nested stacks that run only for those. The view of a nested stack must follow
// that of its parent.
func Differences(list []plan.StackView) []plan.StackView {
	type resource struct{ account, region, stack, logicalID string }
	onlyCleansUp := map[resource]bool{}
	list = slices.Clone(list)
	for i, v := range slices.Backward(list) {
		list[i].Changes = slices.DeleteFunc(slices.Clone(v.Changes), func(c diff.Change) bool {
			if c.Action == diff.ActionUpdate && len(c.Changes)+len(c.PolicyChanges) == 0 {
				return onlyCleansUp[resource{v.Account, v.Region, v.Stack, c.LogicalID}]
			}
			return c.Postponed && resourcetype.Of(c.Type).FreeToKeep
		})
		if v.Nested != nil && len(list[i].Changes) < len(v.Changes) && !Count(list[i:i+1]).Any() {
			onlyCleansUp[resource{v.Account, v.Region, v.Nested.Parent, v.Nested.LogicalID}] = true
		}
	}
	return list
}
