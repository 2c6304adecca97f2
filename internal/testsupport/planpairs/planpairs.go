// Package planpairs generates pairs of similar plans.
package planpairs

import (
	"math/rand/v2"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

// Source makes the choices of one plan. The two sources of a pair agree in most choices.
type Source struct{ common, own *rand.Rand }

// Pair returns the sources of an approved and a current plan.
func Pair(seed uint64) (was, now Source) {
	source := func(own uint64) Source {
		return Source{rand.New(rand.NewPCG(seed, 0)), rand.New(rand.NewPCG(seed, own))}
	}
	return source(1), source(2)
}

// Pick chooses a value.
func Pick[T any](s Source, values ...T) T {
	v := values[s.common.IntN(len(values))]
	if s.own.IntN(40) == 0 {
		return values[s.own.IntN(len(values))]
	}
	return v
}

// Bool chooses a boolean.
func (s Source) Bool() bool { return Pick(s, false, true) }

// Word chooses one of two words.
func (s Source) Word() string { return Pick(s, "a", "b") }

// View generates the plan of a stack.
func (s Source) View(name string) plan.StackView {
	v := plan.StackView{Stack: name, Account: "1", Region: "r", StateETag: s.Word(), Undecided: Pick(s, "", "", "", "why")}
	v.Nested = Pick(s, nil, nil, &plan.NestedView{}, &plan.NestedView{Undecided: "why"})
	v.Outline = &plan.Outline{Basis: plan.Basis{Record: s.Word(), Template: s.Word(), Parameters: s.Word(), Outside: s.Word()}}
	for range 3 {
		c := diff.Change{
			LogicalID: Pick(s, "A", "B", "C"), Leftover: Pick(s, "", "", "old"), Retain: s.Bool(), MayReplace: s.Bool(), Imported: Pick(s, "", "", "x", "y"),
			Action:  Pick(s, diff.ActionNone, diff.ActionCreate, diff.ActionUpdate, diff.ActionReplace, diff.ActionDelete),
			Changes: []diff.PropertyChange{{Path: s.Word(), New: s.Word(), Unknown: Pick(s, false, false, true)}},
		}
		if Pick(s, true, true, false) {
			v.Changes = append(v.Changes, c)
		}
	}
	return v
}

// Views generates the plans of some stacks.
func (s Source) Views() (list []plan.StackView) {
	for _, name := range []string{"One", "Two", "Three"} {
		v := s.View(name)
		v.Account = Pick(s, "1", "1", "2")
		if Pick(s, true, true, false) {
			list = append(list, v)
		}
	}
	return list
}
