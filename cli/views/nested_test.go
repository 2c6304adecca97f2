package views

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
)

// nestedPlan returns a plan with four nested stacks: one unchanged, one updated, one deleted, and one whose changes are unknown.
func nestedPlan() []plan.StackView {
	view := func(stack string, nested *plan.NestedView, changes ...diff.Change) plan.StackView {
		return plan.StackView{Stack: stack, Region: "eu-west-1", Account: "111111111111", Changes: changes, Nested: nested}
	}
	topic := func(id string, action diff.Action) diff.Change {
		return diff.Change{LogicalID: id, Type: "AWS::SNS::Topic", Action: action}
	}
	same := view("Shop~Api", &plan.NestedView{Parent: "Shop", LogicalID: "Api"})
	same.Unchanged = 3
	return []plan.StackView{
		view("Shop", nil, topic("Orders", diff.ActionCreate)),
		same,
		view("Shop~Api~Cache", &plan.NestedView{Parent: "Shop~Api", LogicalID: "Cache"}, topic("Alarms", diff.ActionUpdate)),
		view("Shop~Late", &plan.NestedView{Parent: "Shop", LogicalID: "Late", Undecided: "the condition Big needs the parameter Size, which is known after the deploy of its parent"}),
		view("Shop~Old", &plan.NestedView{Parent: "Shop", LogicalID: "Old", Gone: true}, topic("News", diff.ActionDelete)),
	}
}

func TestNestedStackHeadingsShowTheirPath(t *testing.T) {
	s, out, _ := buffers()
	s.Plan(s.Out, nestedPlan(), Detail)
	golden.Check(t, "testdata/nested.golden", out.String())
}

func TestNestedStacksCount(t *testing.T) {
	list := nestedPlan()
	want := plancheck.Counts{Create: 1, Update: 1, Delete: 1, Unchanged: 3, Undecided: 1}
	if c := plancheck.Count(list); c != want {
		t.Errorf("counted %+v, want %+v", c, want)
	}
	// A nested stack whose changes can't be determined is reported in the plan, but does not count as a difference.
	c := plancheck.Count(list[3:4])
	if got := c.String(); c.Any() || got != "1 nested stack not compared, 0 unchanged" {
		t.Errorf("got %+v (%q), want no changes and 1 nested stack not compared", c, got)
	}
}

func TestAStackThatIsComparedLaterSaysWhy(t *testing.T) {
	s, out, _ := buffers()
	c := s.Plan(s.Out, []plan.StackView{{Stack: "Reader", Region: "eu-west-1", Undecided: "the condition C needs the parameter Z"}}, Summary)
	if want := (plancheck.Counts{Later: 1}); c != want {
		t.Errorf("counted %+v", c)
	}
	for _, part := range []string{"not compared: the condition C needs the parameter Z", "1 stack not compared"} {
		if !strings.Contains(out.String(), part) {
			t.Errorf("%q lacks %q", out.String(), part)
		}
	}
}
