package planfile

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/model/addrs/planaddrs"
	"github.com/slipway-cdk/slipway/internal/testsupport/planpairs"
	"github.com/slipway-cdk/slipway/pkg/diag"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

func TestTheVerdictsAreThoseOfTheOldFunctions(t *testing.T) {
	verdicts := map[string]int{}
	for seed := range uint64(20000) {
		was, now := planpairs.Pair(seed)
		f := File{Plan: was.Views()}
		views := now.Views()
		if seed%50 == 0 && len(views) > 0 {
			views[0].Outline = nil
		}
		got, want := f.CheckFresh(views), f.oldCheckFresh(views)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: got %#v, want %#v", seed, got, want)
		}
		verdict := "covered"
		if list := diag.From(want); len(list) > 0 {
			verdict = fmt.Sprintf("%.20s: %.20s", list[0].Summary, list[0].Detail)
		}
		verdicts[verdict]++
	}
	t.Log(verdicts)
}

func (f File) oldCheckFresh(now []plan.StackView) error {
	key := func(v plan.StackView) string { return v.Account + " " + v.Region + " " + v.Stack }
	saved := map[string]plan.StackView{}
	for _, v := range f.Plan {
		saved[key(v)] = v
	}
	var diags diag.Diagnostics
	names := planaddrs.Set(f.Plan)
	refuse := func(v plan.StackView, id, why string) {
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, Stack: v.Stack, Account: names.Account(planaddrs.Stack(v)), LogicalID: id,
			Summary: "the plan is stale", Detail: why, Next: planAgain,
		})
	}
	for _, v := range now {
		was, planned := saved[key(v)]
		delete(saved, key(v))
		if !planned || v.Outline == nil {
			refuse(v, "", "it does not have this stack of account "+v.Account+" in "+v.Region)
			continue
		}
		id, other := otherChange(was.Changes, v.Changes)
		if why := cmp.Or(changedInput(was.Outline.Basis, v.Outline.Basis), other); why != "" {
			refuse(v, id, why)
		}
	}
	for _, v := range f.Plan {
		if _, left := saved[key(v)]; left && len(diags) == 0 {
			refuse(v, "", "the stack would not be deployed")
		}
	}
	return diags.Err()
}

func changedInput(was, is plan.Basis) string {
	switch {
	case was.Record != is.Record:
		return "the stack's state has changed since the plan was created"
	case was.Template != is.Template:
		return "the stack has another template, or other tags or settings"
	case was.Parameters != is.Parameters:
		return "the parameters have other values; those of NoEcho parameters are not in a plan, and have to be given again"
	case was.Outside != is.Outside:
		return "an export, output or SSM parameter that the stack reads has another value"
	}
	return ""
}

// otherChange returns the first resource whose action differs from the saved plan, and describes the difference.
func otherChange(was, is []diff.Change) (id, why string) {
	actions := map[[2]string][2]diff.Action{}
	key := func(c diff.Change) [2]string { return [2]string{c.LogicalID, c.Leftover} }
	for i, changes := range [][]diff.Change{was, is} {
		for _, c := range changes {
			both := actions[key(c)]
			both[i] = c.Action
			actions[key(c)] = both
		}
	}
	for _, c := range slices.Concat(is, was) {
		if both := actions[key(c)]; both[0] != both[1] {
			return c.LogicalID, fmt.Sprintf("its action is %s, and the plan says %s", cmp.Or(both[1], diff.ActionNone), cmp.Or(both[0], diff.ActionNone))
		}
	}
	return "", ""
}
