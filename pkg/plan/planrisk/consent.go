package planrisk

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
)

// valuePrefix begins each value of --allow-change that we advise for a loss.
const valuePrefix = allowchange.Stateful + "="

// StackLoss is a loss and the stack whose plan has it.
type StackLoss struct {
	Stack addrs.StackRef
	plan.Loss
}

// Losses returns the losses that the planner has marked in some plans. Only the plans of a deploy have any, and not those of a rollout's revert.
func Losses(list []plan.StackView) (losses []StackLoss) {
	for _, v := range list {
		for _, loss := range v.Losses {
			losses = append(losses, StackLoss{plan.StackOf(v), loss})
		}
	}
	return losses
}

// Unconsented returns those of the certain Losses for which the request of the plans has no consent.
func Unconsented(list []plan.StackView) []StackLoss {
	return slices.DeleteFunc(Losses(list), func(l StackLoss) bool { return l.Allowed || l.Possible })
}

// Possible returns those of the possible Losses for which the request of the plans has no consent. The run judges them at the write.
func Possible(list []plan.StackView) []StackLoss {
	return slices.DeleteFunc(Losses(list), func(l StackLoss) bool { return l.Allowed || !l.Possible })
}

// ConsentTo returns the consent that a person gives by approving some plans. A stored plan may lack marks: release 0.11.0 has made none,
// and 0.12.0 none for instances and log groups. It then covers the losses that the changes show.
func ConsentTo(list []plan.StackView) (consents []plan.Consent) {
	// Such a plan lacks the evidence, but it has shown the changes.
	shown := func(diff.Change) Evidence {
		ofSwitch := func(diff.Switch) SwitchEvidence { return SwitchEvidence{ToEmpty: true} }
		return Evidence{Succeeded: true, KeepsLogsLong: true, SharesGroup: true, OfSwitch: ofSwitch}
	}

	for _, v := range list {
		marked := map[string]bool{}
		for _, l := range v.Losses {
			consents = append(consents, plan.Consent{Stack: plan.StackOf(v), LogicalID: l.LogicalID, PhysicalID: l.PhysicalID})
			marked[l.LogicalID] = true
		}

		for _, l := range FindLosses(v, shown) {
			mayLackMark := v.Losses == nil || resourcetype.IsInstance(l.Type) || resourcetype.IsLogGroup(l.Type)
			if mayLackMark && !marked[l.LogicalID] {
				consents = append(consents, plan.Consent{Stack: plan.StackOf(v), LogicalID: l.LogicalID, AnyPhysicalID: true})
			}
		}
	}
	return consents
}

// CoveredBy reports whether one of the consents is for the loss.
func (l StackLoss) CoveredBy(consents []plan.Consent) bool {
	if l.Possible && l.AllowChange == "" {
		return false // It needs --force-stateful-recreation, like a certain replacement.
	}

	return slices.ContainsFunc(consents, func(c plan.Consent) bool {
		sameResource := c.Stack == l.Stack && c.LogicalID == l.LogicalID
		if sameResource && ((c.AnyPhysicalID && !OfRevert(l.Loss)) || c.PhysicalID == l.PhysicalID) {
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

// AllowedBy returns the value of --allow-change that covers the loss. A store's value also covers what empties the store or switches
// away from it.
func (l StackLoss) AllowedBy(rules allowchange.Rules) (rule allowchange.Rule, found bool) {
	if OfRevert(l.Loss) {
		return rules.Exact(l.AllowChange)
	}

	rules = rules.For(allowchange.Stateful)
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
