// Package planrisk finds the changes in a plan that may need approval. Both the CLI and the control plane use it.
package planrisk

import (
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// Risks are the parts of a plan that may need approval.
type Risks struct {
	// Broadened counts the IAM and security group changes that may allow more than before.
	Broadened int
	// Destructive are the changes that delete, replace or orphan a resource, or may do so.
	Destructive []StackChange
	// Stateful are those of the destructive changes through which the app may lose data or the use of it.
	Stateful []DataRisk
	// Duplicates are the stacks that CloudFormation manages, and that the deploy creates a second time.
	Duplicates []string
	// Successors are the new stacks that start empty, although they seem to take the place of a stack with data.
	Successors []Successor
	// Held are the stacks that the deploy changes although a revert holds them.
	Held []string
	// NotCompared lists the stacks that the deploy may change, but whose changes can't be computed in advance.
	NotCompared []NotCompared
}

// StackChange is a change and the name of its stack. The name includes the account if the plans cover several accounts.
type StackChange struct {
	Stack string
	diff.Change
}

// Successor is a new stack, and the name of the deployed one whose place it seems to take.
type Successor struct{ Stack, Of string }

// NotCompared is a stack whose changes are not known before the deploy.
type NotCompared struct {
	Stack, Why string
	// New is true for a nested stack that the deploy creates. Such a stack has no existing resources that the deploy could destroy.
	New bool
}

// Of returns the risks found in the given stack plans.
func Of(list []plan.StackView) Risks {
	var r Risks
	among := plan.StackSet(list)
	for _, v := range list {
		stack := among.Label(plan.StackOf(v))
		r.Broadened += len(v.Broadened)
		for _, c := range v.Changes {
			if c.Destructive() {
				r.Destructive = append(r.Destructive, StackChange{stack, c})
			}
		}
		for _, risk := range DataRisks(v) {
			risk.Stack = stack
			r.Stateful = append(r.Stateful, risk)
		}
		if v.Duplicate {
			r.Duplicates = append(r.Duplicates, stack)
		}
		if slices.ContainsFunc(v.Losses, func(l plan.Loss) bool { return l.Kind == plan.LossHeld }) {
			r.Held = append(r.Held, stack)
		}
		if v.Predecessor != "" {
			r.Successors = append(r.Successors, Successor{Stack: stack, Of: v.Predecessor})
		}
		if why := Undecided(v); why != "" {
			if action := actionInParent(v, list); action != diff.ActionNone || v.Undecided != "" {
				r.NotCompared = append(r.NotCompared, NotCompared{Stack: stack, Why: why, New: action == diff.ActionCreate})
			}
		}
	}
	return r
}

// actionInParent returns what the parent stack's plan does to the nested stack v, such as create or delete it. If v has no parent in the
// list, it returns ActionUpdate, because deploying the stack counts as an update.
func actionInParent(v plan.StackView, list []plan.StackView) diff.Action {
	parent := slices.IndexFunc(list, func(p plan.StackView) bool {
		return v.Nested != nil && p.Stack == v.Nested.Parent && p.Account == v.Account && p.Region == v.Region
	})
	if parent < 0 {
		return diff.ActionUpdate
	}
	action := diff.ActionNone
	for _, c := range list[parent].Changes {
		switch {
		case c.LogicalID != v.Nested.LogicalID || c.Action == diff.ActionNone:
		case c.Action != diff.ActionCreate:
			return c.Action
		default:
			action = c.Action
		}
	}
	return action
}

// MayBroaden reports whether the deploy may broaden permissions. A stack that could not be compared is assumed to broaden them.
func (r Risks) MayBroaden() bool { return r.Broadened > 0 || len(r.NotCompared) > 0 }

// MayDestroy reports whether the deploy may delete, replace or orphan a resource.
func (r Risks) MayDestroy() bool {
	return len(r.Destructive) > 0 || r.hidesDeployedStack()
}

// hidesDeployedStack reports whether a stack that may have resources could not be compared.
func (r Risks) hidesDeployedStack() bool {
	return slices.ContainsFunc(r.NotCompared, func(n NotCompared) bool { return !n.New })
}

// AtRisk returns the names of the resources whose destructive changes satisfy the predicate. It also returns the names of the deployed
// stacks whose changes are not known.
func (r Risks) AtRisk(matches func(diff.Change) bool) (names []string) {
	for _, d := range r.Destructive {
		if matches(d.Change) {
			names = append(names, constructnames.Resource(d.Stack, d.LogicalID, d.Origin))
		}
	}
	for _, n := range r.NotCompared {
		if !n.New {
			names = append(names, "the resources of "+n.Stack+", which can't be compared before the deploy")
		}
	}
	return names
}

// Undecided returns the reason why a stack's changes can't be computed before the deploy, or "" if they can.
func Undecided(v plan.StackView) string {
	if v.Nested != nil && v.Nested.Undecided != "" {
		return v.Nested.Undecided
	}
	return v.Undecided
}

// Family returns the plans of a stack and of the stacks that are nested in it.
func Family(list []plan.StackView, stack addrs.StackRef) []plan.StackView {
	return slices.DeleteFunc(slices.Clone(list), func(v plan.StackView) bool {
		return addrs.StackRef{Account: v.Account, Region: v.Region, Name: state.OutermostStack(v.Stack)} != stack
	})
}

// NeedsForce reports whether the deploy needs --force-stateful-recreation to do what its plan shows.
func NeedsForce(list []plan.StackView) bool {
	return slices.ContainsFunc(Of(list).Destructive, func(c StackChange) bool {
		losesData := c.Stateful && !c.Retain && (!c.StatefulExempt || len(c.DeletedBefore) > 0)
		return len(c.RebuiltIndexes) > 0 || (losesData && (c.Action != diff.ActionDelete || c.Leftover != ""))
	})
}

// RevertsDrift reports whether a deploy reverts drift. That needs its own approval, whatever the level.
func RevertsDrift(list []plan.StackView) bool {
	return slices.ContainsFunc(list, func(v plan.StackView) bool { return v.RevertsDrift })
}
