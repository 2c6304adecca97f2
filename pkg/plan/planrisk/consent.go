package planrisk

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// valuePrefix begins each value of --allow-change that we advise for a loss.
const valuePrefix = allowchange.Stateful + "="

// StackLoss is a loss and the stack whose plan has it.
type StackLoss struct {
	Stack addrs.StackRef
	plan.Loss
}

// Losses returns the losses that the planner has marked in some plans. Only the plans of a deploy have any, and not those of a revert.
func Losses(list []plan.StackView) (losses []StackLoss) {
	for _, v := range list {
		for _, loss := range v.Losses {
			losses = append(losses, StackLoss{plan.StackOf(v), loss})
		}
	}
	return losses
}

// Unconsented returns those of the Losses for which the request of the plans has no consent.
func Unconsented(list []plan.StackView) []StackLoss {
	return slices.DeleteFunc(Losses(list), func(l StackLoss) bool { return l.Allowed })
}

// ConsentTo returns the consent that a person gives by approving some plans. In a plan without marks, as release 0.11.0 has stored it, it
// covers the losses that the changes show.
func ConsentTo(list []plan.StackView) (consents []plan.Consent) {
	// Such a plan does not say which removed resources have a successor, but it has shown their removal.
	shown := func(diff.Change) Evidence { return Evidence{Succeeded: true} }
	for _, v := range list {
		losses := v.Losses
		if losses == nil {
			losses = FindLosses(v, shown)
		}
		for _, l := range losses {
			consent := plan.Consent{Stack: plan.StackOf(v), LogicalID: l.LogicalID, PhysicalID: l.PhysicalID}
			consent.AnyPhysicalID = v.Losses == nil
			consents = append(consents, consent)
		}
	}
	return consents
}

// CoveredBy reports whether one of the consents is for the loss.
func (l StackLoss) CoveredBy(consents []plan.Consent) bool {
	return slices.ContainsFunc(consents, func(c plan.Consent) bool {
		sameResource := c.Stack == l.Stack && c.LogicalID == l.LogicalID
		if sameResource && (c.AnyPhysicalID || c.PhysicalID == l.PhysicalID) {
			return true
		}
		if l.Kind != plan.LossSwitched {
			return false
		}

		// The consent to lose a store covers the switches away from it. Once it has left its stack, only the value that named it is known,
		// such as its ARN or its endpoint.
		samePlace := c.Stack.Account == l.Stack.Account && c.Stack.Region == l.Stack.Region
		namesStore := c.PhysicalID != "" && physical.Mentions(l.PhysicalID, []string{c.PhysicalID, physical.LastWord(c.PhysicalID)})
		return (samePlace && namesStore) || (sameResource && l.Store == nil)
	})
}

// AllowedBy returns the value of --allow-change that covers the loss. The rules must be those for the check "stateful". A store's value
// also covers what empties the store or switches away from it.
func (l StackLoss) AllowedBy(rules allowchange.Rules) (rule allowchange.Rule, found bool) {
	switch {
	case l.AllowChange == "":
		return rule, false
	case l.LogicalID == "":
		return rules.Stack(l.Stack.Name, l.ConstructPath)
	case l.Store != nil:
		if rule, found = rules.Resource(selectable(*l.Store)); found {
			return rule, true
		}
	}

	changed := allowchange.Resource{Stack: l.Stack.Name, LogicalID: l.LogicalID, Type: l.Type, Path: l.ConstructPath}
	for _, property := range l.Properties {
		if rule, found = rules.Property(changed, property); !found {
			return rule, false
		}
	}
	if found {
		return rule, true
	}
	return rules.Resource(changed)
}

func selectable(s plan.Store) allowchange.Resource {
	return allowchange.Resource{Stack: s.Stack, LogicalID: s.LogicalID, Type: s.Type, Path: s.ConstructPath}
}
