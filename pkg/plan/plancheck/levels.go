package plancheck

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// These are the approval levels, which --require-approval, diff --fail-on and the steps of a rollout take. All but "stateful" are the CDK's.
const (
	Never       = "never"
	AnyChange   = "any-change"
	Broadening  = "broadening"
	Destructive = "destructive"
	Stateful    = "stateful"
)

// Levels lists the approval levels for a message.
const Levels = "any-change, broadening, destructive, stateful or never"

// IsLevel reports whether a text is an approval level.
func IsLevel(text string) bool {
	switch text {
	case Never, AnyChange, Broadening, Destructive, Stateful:
		return true
	}
	return false
}

// Reaches reports whether the plans have, or may have, a change of the kind that an approval level names. An empty level means AnyChange.
func Reaches(level string, list []plan.StackView) bool {
	switch risks := planrisk.Of(list); level {
	case Never:
		return false
	case Broadening:
		return risks.MayBroaden()
	case Destructive:
		return risks.MayDestroy()
	case Stateful:
		return risks.MayLoseData()
	default:
		return Count(list).Any() || len(risks.NotCompared) > 0
	}
}

// DataAtRisk returns a clause such as "Data/Orders is deleted" for each reason why the plans reach the level Stateful. The clauses contain
// no property values, so they are safe to include in an event.
func DataAtRisk(list []plan.StackView) []string { return clausesOf(planrisk.Of(list)) }

// DataAtRiskInRevert is DataAtRisk for the plans of a rollout's revert. It leaves out a resource that is only retained, because a later
// rollout uses it again. It also leaves out the switches, which the revert words and weighs itself.
//
// Every revert waits for an approval of the grave risks. That of a failed stage only warns of the minor ones.
func DataAtRiskInRevert(list []plan.StackView) (grave, minor []string) {
	list = slices.Clone(list)
	for i, v := range list {
		list[i].Changes = collections.Map(v.Changes, func(c diff.Change) diff.Change {
			c.Switches = nil
			return c
		})
	}
	risks := planrisk.Of(list)
	risks.Stateful = slices.DeleteFunc(risks.Stateful, func(risk planrisk.DataRisk) bool { return risk.OnlyRetains })

	others := planrisk.Risks{Stateful: slices.DeleteFunc(slices.Clone(risks.Stateful), planrisk.HoldsUpRevert)}
	risks.Stateful = slices.DeleteFunc(risks.Stateful, func(risk planrisk.DataRisk) bool { return !planrisk.HoldsUpRevert(risk) })
	return clausesOf(risks), clausesOf(others)
}

func clausesOf(risks planrisk.Risks) (clauses []string) {
	for _, risk := range risks.Stateful {
		clauses = append(clauses, constructnames.Resource(risk.Stack, risk.LogicalID, risk.Origin)+" "+fate(risk.Change))
	}
	for _, stack := range risks.Duplicates {
		clauses = append(clauses, "stack "+addrs.Title(stack)+" is created a second time")
	}
	for _, s := range risks.Successors {
		clauses = append(clauses, "stack "+addrs.Title(s.Stack)+" starts empty in place of "+s.Of)
	}
	for _, n := range risks.NotCompared {
		if !n.New {
			clauses = append(clauses, "stack "+addrs.Title(n.Stack)+" can't be compared")
		}
	}
	return clauses
}

func fate(c diff.Change) string {
	switch {
	case c.Action == diff.ActionDelete && c.Retain:
		return "leaves its stack"
	case c.Action == diff.ActionDelete:
		return "is deleted"
	case c.Action == diff.ActionReplace && !c.Speculative:
		return "is replaced"
	case c.Action == diff.ActionReplace:
		return "may be replaced"
	case c.Action == diff.ActionCreate:
		return "is created"
	}
	return "is updated"
}
