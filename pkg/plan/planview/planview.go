// Package planview arranges a plan for the people who review it. The terminal, the Markdown reports and the console all show this view, and
// differ only in its layout.
//
// The view names each resource once, by its construct path. Risks come first. A change that only follows from another one is folded under
// its cause. Folding leaves out values, but never a risk to data, a gain of access, or a deploy's deletion or replacement.
//
// All texts may quote the template, so the caller must escape them.
package planview

import (
	"cmp"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/constructnames"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Options say how much the view has.
type Options struct {
	// Unfolded gives every change a place of its own.
	Unfolded bool
	// FullValues cuts no value. It also keeps each resource's tags, and each permission that a deleted role loses.
	FullValues bool
	// NewProperties adds the properties of new resources, which only repeat the template.
	NewProperties bool
	// NoValues keeps physical IDs and property values out of notes, risks and paths. It is for a caller that shows no values.
	NoValues bool
	// Hide is passed on as [valuediff.Options.Hide].
	Hide func(text string) bool
	// Names has the constructs of the app, if the caller knows more of them than the plans change. The plans are added to it.
	Names *constructnames.Index

	// replaced has the whole paths of the resources that the plans replace.
	replaced map[string]bool
}

// withPlans returns options whose Names have some plans.
func (o Options) withPlans(list ...plan.StackView) Options {
	o.Names = cmp.Or(o.Names, &constructnames.Index{})
	o.Names.AddPlans(list)
	o.replaced = map[string]bool{}
	for _, v := range list {
		for _, c := range v.Changes {
			if c.Action == diff.ActionReplace {
				o.replaced[o.Names.Whole(plan.StackOf(v), addrs.InStack(v.Stack, c.LogicalID, c.ConstructPath))] = true
			}
		}
	}
	return o
}

// Stack is the view of one stack. Its fields are in the order in which they are shown.
type Stack struct {
	// Plan is the plan that the view shows.
	Plan plan.StackView
	// Destructive has the resources whose change, or one of its followers, is destructive. Those that put data at risk come first.
	Destructive []Resource
	Others      []Resource
	Outputs     []diff.OutputChange
	// Generated counts the changed outputs that Outputs leaves out.
	Generated []OutputCount
	Access    []Access
}

// Of returns the views of the stacks. The stacks that put data at risk come first, and the order is otherwise kept.
func Of(list []plan.StackView, o Options) []Stack {
	o = o.withPlans(list...)
	var atRisk, rest []Stack
	for _, v := range list {
		if s := ofStack(v, o); len(s.Destructive) > 0 && s.Destructive[0].Risk != "" {
			atRisk = append(atRisk, s)
		} else {
			rest = append(rest, s)
		}
	}
	return append(atRisk, rest...)
}

func ofStack(v plan.StackView, o Options) Stack {
	s := Stack{Plan: v}
	d := newDescriber(v, o)
	s.Outputs, s.Generated = d.outputs(plancheck.Outputs(v))
	for _, change := range planrisk.Access(v, o.Names) {
		d.changesAccess[change.LogicalID] = true
		s.Access = append(s.Access, d.access(change))
	}
	var resources []Resource
	changes := v.Changes
	if !o.Unfolded {
		changes, d.steps = mergeSteps(v)
	}
	if !o.Unfolded && !o.FullValues {
		changes, resources = d.foldTags(changes)
	}
	for _, c := range changes {
		if plancheck.Changed(c) {
			resources = append(resources, d.withSteps(d.resource(c)))
		}
	}
	sortByRisk(resources)
	if !o.Unfolded {
		s.Access = d.briefAccess(s.Access)
		resources = foldMoves(fold(resources))
		sortByRisk(resources)
	}
	for _, r := range resources {
		if r.rank() <= rankUncertain {
			s.Destructive = append(s.Destructive, r)
		} else {
			s.Others = append(s.Others, r)
		}
	}
	return s
}

// These are the ranks of changes, from the riskiest to the most harmless.
const (
	rankDeletesData = iota
	rankRisksData
	rankReplace
	rankDelete
	rankUncertain // an update that may turn out to be destructive
	rankUpdate
	rankCreate
	rankRecord
)

// rank returns the rank of the resource's change, or that of its riskiest follower.
func (r Resource) rank() int {
	own := r.ownRank()
	if len(r.Followers) > 0 {
		return min(own, r.Followers[0].ownRank())
	}
	return own
}

func (r Resource) ownRank() int {
	switch {
	case r.DeletesData:
		return rankDeletesData
	case r.Risk != "":
		return rankRisksData
	case r.Action == Replace:
		return rankReplace
	case r.Action == Delete, r.Action == Retain:
		return rankDelete
	case r.Destructive:
		return rankUncertain
	case r.Action == Update:
		return rankUpdate
	case r.Action == Record:
		return rankRecord
	}
	return rankCreate
}

func sortByRisk(list []Resource) {
	slices.SortStableFunc(list, func(a, b Resource) int { return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Name, b.Name)) })
}
