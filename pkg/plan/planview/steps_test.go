package planview

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestTheStepsOfARollbackAddUpToOneChange(t *testing.T) {
	type changes = []diff.PropertyChange
	type object = map[string]any
	for name, c := range map[string]struct{ first, second, want changes }{
		"a value changes twice": {
			changes{{Path: "A", Old: "3", New: "2"}}, changes{{Path: "A", Old: "2", New: "1"}}, changes{{Path: "A", Old: "3", New: "1"}},
		},
		"a value returns": {
			changes{{Path: "A", Old: "1", New: "2"}}, changes{{Path: "A", Old: "2", New: "1"}, {Path: "B", New: "x"}}, changes{{Path: "B", New: "x"}},
		},
		"an object is added and changed": {
			changes{{Path: "A", New: object{"B": "2"}}}, changes{{Path: "A.B", Old: "2", New: "1"}}, changes{{Path: "A", New: object{"B": "1"}}},
		},
		"an object is changed and removed": {
			changes{{Path: "A.B", Old: "3", New: "2"}}, changes{{Path: "A", Old: object{"B": "2"}}}, changes{{Path: "A", Old: object{"B": "3"}}},
		},
		"an item is added and removed": {
			changes{{Path: "A.0", Item: true, New: "x"}}, changes{{Path: "A.1", Item: true, Old: "x"}}, nil,
		},
		"a secret changes twice": {
			changes{{Path: "A", Old: "***", New: "***"}}, changes{{Path: "A", Old: "***", New: "***"}}, changes{{Path: "A", Old: "***", New: "***"}},
		},
	} {
		got := netChange([]diff.Change{at("Topic", diff.ActionReplace, c.first...), at("Topic", diff.ActionReplace, c.second...)})
		if d := cmp.Diff(c.want, got.Changes); d != "" {
			t.Errorf("%s (-want +got):\n%s", name, d)
		}
	}
}

func TestAMergedChangeHasTheRisksOfAllItsSteps(t *testing.T) {
	deleting := with(at("Orders", diff.ActionReplace, edited), asTable)
	retaining := with(deleting, func(c *diff.Change) { c.Retain = true })
	s := viewOf(plan.StackView{Stack: "Shop", Command: "rollback", Changes: []diff.Change{at("Orders", diff.ActionUpdate, resized), deleting, retaining}}, Options{})

	if d := cmp.Diff([]string{"replace Orders"}, outline(s)); d != "" {
		t.Fatalf("the rows differ (-want +got):\n%s", d)
	}
	if !s.Destructive[0].DeletesData {
		t.Error("the row does not say that data is deleted")
	}
	for _, want := range []string{"deleted with its data", "stays in AWS"} {
		if risk := s.Destructive[0].Risk; !strings.Contains(risk, want) {
			t.Errorf("the risk %q lacks %q", risk, want)
		}
	}
}
