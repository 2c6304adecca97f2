package plancheck

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestTheSummaryAgreesWithThePlan(t *testing.T) {
	changes := func(list ...diff.Change) plan.StackView { return plan.StackView{Changes: list, Unchanged: 2} }
	output := []diff.OutputChange{{Name: "Url", Kind: "modify"}}
	for name, c := range map[string]struct {
		view          plan.StackView
		summary, full string
	}{
		"nothing changes": {changes(), "no changes", "no changes, 2 unchanged"},
		"a table is no longer retained": {
			changes(diff.Change{Action: diff.ActionNone, RecordOnly: true}), "1 in the state only", "1 in the state only, 2 unchanged",
		},
		"a retained table leaves the template": {
			changes(diff.Change{Action: diff.ActionDelete, Retain: true}), "1 to leave in AWS", "1 to leave in AWS, 2 unchanged",
		},
		"a table is deleted":     {changes(diff.Change{Action: diff.ActionDelete}), "1 to delete", "1 to delete, 2 unchanged"},
		"only an output changes": {plan.StackView{Outputs: output}, "1 output to change", "1 output to change, 0 unchanged"},
		"an output changes with a resource": {
			plan.StackView{Outputs: output, Changes: []diff.Change{{Action: diff.ActionCreate}}}, "1 to create", "1 to create, 1 output to change, 0 unchanged",
		},
		"an unknown output keeps its value": {
			plan.StackView{Outputs: []diff.OutputChange{{Kind: "modify", Unknown: true}}}, "no changes", "no changes, 0 unchanged",
		},
		"a stack can't be compared": {
			plan.StackView{Undecided: "why"}, "1 stack not compared", "1 stack not compared, 0 unchanged",
		},
	} {
		list := []plan.StackView{c.view}
		if summary, full := Summary(list), Count(list).String(); summary != c.summary || full != c.full {
			t.Errorf("%s: the summary is %q and the counts are %q, want %q and %q", name, summary, full, c.summary, c.full)
		}
	}
}
