package planrisk

import (
	"cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

// Access returns who gains and who loses which actions on what in a stack, with the gains first. A resource with a broadening change always
// has a gain. If the plan does not say what exactly, as the plans of release 0.4.0 don't, the gain is the whole statement.
// names must have the stack's plan.
func Access(v plan.StackView, names *constructnames.Index) []diff.AccessChange {
	stack := plan.StackOf(v)
	named := func(text string) string { return names.References(stack, text) }
	var gains, losses []diff.AccessChange
	described := map[string]bool{}
	for _, c := range v.Access {
		if c.Gains {
			described[c.LogicalID] = true
			gains = append(gains, c)
		} else {
			losses = append(losses, c)
		}
	}
	for _, b := range v.Broadened {
		if !described[b.LogicalID] {
			gains = append(gains, wholeGain(b, names.Origin(stack, b.LogicalID).Label(b.LogicalID)))
		}
	}
	return collections.Map(append(gains, losses...), func(c diff.AccessChange) diff.AccessChange {
		c.Who = collections.Map(c.Who, named)
		c.Actions = collections.Map(c.Actions, named)
		c.On = collections.Map(c.On, named)
		c.Kept = collections.Map(c.Kept, named)
		c.If = named(c.If)
		c.Note = named(c.Note)
		return c
	})
}

func wholeGain(b diff.Broadening, label string) diff.AccessChange {
	holder := cmp.Or(b.Holder, "${"+label+"}")
	c := diff.AccessChange{LogicalID: b.LogicalID, Type: b.Type, Gains: true, Who: []string{cmp.Or(b.To, holder)}, Actions: []string{b.Allows}, If: b.If}
	if b.On != "" || b.To != "" {
		c.On = []string{cmp.Or(b.On, holder)}
	}
	return c
}
