package plancheck

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
)

// judgeLosses is judge for the level Stateful. A change passes only with the values that the planner accepts for each of its losses.
func (a allowance) judgeLosses(v plan.StackView, c diff.Change) (allowed []AllowedChange, ok bool) {
	losses := slices.DeleteFunc(planrisk.Losses([]plan.StackView{v}), func(l planrisk.StackLoss) bool { return l.LogicalID != c.LogicalID })
	for _, loss := range losses {
		rule, found := loss.AllowedBy(a.rules)
		if !found {
			return nil, false
		}
		allowed = append(allowed, a.entry(v, c.LogicalID, resourceOf(v, c).Selector(), rule))
	}

	if own, ok := a.judgeResource(v, c); ok {
		return own, true
	}
	return allowed, onlyAffectsStores(v, c, losses)
}

// onlyAffectsStores reports whether the whole risk of a change is that it empties other resources, or switches away from them.
func onlyAffectsStores(v plan.StackView, c diff.Change, losses []planrisk.StackLoss) bool {
	if i := slices.IndexFunc(losses, func(l planrisk.StackLoss) bool { return l.Kind != plan.LossSwitched }); i >= 0 {
		return losses[i].Store != nil
	}

	c.Switches = nil
	v.Changes = []diff.Change{c}
	return len(losses) > 0 && len(planrisk.DataRisks(v)) == 0
}

// resourceOf returns the resource of a change. Its loss may know the construct path where the change does not.
func resourceOf(v plan.StackView, c diff.Change) allowchange.Resource {
	resource := allowchange.ResourceOf(v.Stack, c)
	resource.Path = cmp.Or(resource.Path, pathInLosses(v, c.LogicalID))
	return resource
}

// pathInLosses returns the construct path that a plan's losses have for a resource, or for the stack if logicalID is empty.
func pathInLosses(v plan.StackView, logicalID string) string {
	if i := slices.IndexFunc(v.Losses, func(l plan.Loss) bool { return l.LogicalID == logicalID }); i >= 0 {
		return v.Losses[i].ConstructPath
	}
	return ""
}
