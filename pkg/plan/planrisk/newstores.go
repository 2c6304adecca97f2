package planrisk

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// NewStores returns the stores that the plans of a deploy create without data. A stack that can't be compared may create any.
//
// A switch to such a store is a loss also if it shows only after the store has been created: in the run of a later stack, or in a deployment
// that continues an interrupted one.
func NewStores(list []plan.StackView) (stores []plan.NewStore) {
	for _, v := range list {
		if Undecided(v) != "" {
			stores = append(stores, plan.NewStore{Stack: plan.StackOf(v)})
		}
		for _, c := range v.Changes {
			creates := c.Action == diff.ActionCreate || c.Action == diff.ActionReplace
			if creates && !c.Adopted && c.Imported == "" && IsStore(c.Type) && RestoredFrom(c) == "" {
				stores = append(stores, plan.NewStore{Stack: plan.StackOf(v), LogicalID: c.LogicalID})
			}
		}
	}
	return stores
}

// MayHideSwitch reports whether a later plan of a stack may find a switch that this one lacks, because it does not know all values.
func MayHideSwitch(v plan.StackView) bool {
	return Undecided(v) != "" || slices.ContainsFunc(v.Changes, func(c diff.Change) bool {
		return c.Action != diff.ActionCreate && slices.ContainsFunc(c.Changes, func(pc diff.PropertyChange) bool { return pc.Unknown })
	})
}

// CreatedBefore returns request.Submitted.CreatedBefore for a deployment that carries out some plans, perhaps not as the first one.
func CreatedBefore(list []plan.StackView) []plan.NewStore {
	if !slices.ContainsFunc(list, MayHideSwitch) {
		return nil
	}
	return NewStores(list)
}
