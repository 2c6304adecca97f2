package planview

import (
	"fmt"
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/internal/util/collections"
	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
)

func TestAGrantOfSeveralRolesIsShownOnce(t *testing.T) {
	var v plan.StackView
	for _, role := range []string{"${A}", "${B}"} {
		v.Access = append(v.Access,
			diff.AccessChange{Gains: true, Who: []string{"Service: lambda"}, Actions: []string{"sts:AssumeRole"}, On: []string{role}},
			diff.AccessChange{Gains: true, Who: []string{role}, Actions: []string{"policy Basic"}},
			diff.AccessChange{Who: []string{role}, Actions: []string{"s3:GetObject"}, On: []string{role + "/*"}},
		)
	}
	want := []string{
		"Service: lambda gains sts:AssumeRole on ${A}, ${B}", "${A}, ${B} gain policy Basic",
		"${A} loses s3:GetObject on ${A}/*", "${B} loses s3:GetObject on ${B}/*",
	}
	if d := cmp.Diff(want, collections.Map(OfStack(v, Options{}).Access, Access.Sentence)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	if n := len(OfStack(v, Options{Unfolded: true}).Access); n != len(v.Access) {
		t.Errorf("the unfolded view has %d changes of access, want %d", n, len(v.Access))
	}
}

func TestANegatedElementIsSpelledOut(t *testing.T) {
	v := plan.StackView{Access: []diff.AccessChange{{Who: []string{"${A}"}, Actions: []string{"not: s3:Get*, s3:List*"}, On: []string{"not: ${B}"}}}}
	got := OfStack(v, Options{}).Access[0].Sentence()
	if want := "${A} loses every action except (s3:Get*, s3:List*) on every resource except (${B})"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if kept := v.Access[0].Actions[0]; kept != "not: s3:Get*, s3:List*" {
		t.Errorf("the plan has changed to %q", kept)
	}
}

func TestFoldingNeitherLosesNorInventsAGrant(t *testing.T) {
	combinations := func(list []Access) (all map[string]bool, changes int) {
		all = map[string]bool{}
		for _, a := range list {
			changes += len(a.Resources)
			on := a.On
			if len(on) == 0 {
				on = []string{"nothing"}
			}
			for _, who := range a.Who {
				for _, resource := range on {
					all[fmt.Sprintln(a.Gains, who, a.Actions, resource, a.If, a.Note)] = true
				}
			}
		}
		return all, changes
	}
	rapid.Check(t, func(t *rapid.T) {
		term := rapid.SampledFrom([]string{"a", "b", "c"})
		rare := rapid.SampledFrom([]string{"", "", "", "x"})
		v := plan.StackView{Access: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) diff.AccessChange {
			return diff.AccessChange{
				Gains: rapid.Bool().Draw(t, "gains"), Who: rapid.SliceOfN(term, 1, 2).Draw(t, "who"), Actions: []string{rare.Draw(t, "action")},
				On: rapid.SliceOfN(term, 0, 2).Draw(t, "on"), If: rare.Draw(t, "if"), Note: rare.Draw(t, "note"),
			}
		}), 0, 30).Draw(t, "changes")}
		want, _ := combinations(OfStack(v, Options{Unfolded: true}).Access)
		if got, changes := combinations(OfStack(v, Options{}).Access); !maps.Equal(got, want) || changes != len(v.Access) {
			t.Fatalf("%d of %d changes are counted (-want +got):\n%s", changes, len(v.Access), cmp.Diff(want, got))
		}
	})
}
