package planner

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/diff"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
)

func TestWhatFollowsAReplacementIsMoreThanPossible(t *testing.T) {
	change := diff.Change{LogicalID: "Reader", Changes: []diff.PropertyChange{{Path: "P", Cause: "A"}, {Path: "Q"}}}
	for _, c := range []struct {
		name string
		all  []diff.Change
		want bool
	}{
		{"what it reads is replaced", []diff.Change{{LogicalID: "B", Action: diff.ActionUpdate}, {LogicalID: "A", Action: diff.ActionReplace}}, true},
		{"what it reads is updated", []diff.Change{{LogicalID: "A", Action: diff.ActionUpdate}}, false},
		{"something else is replaced", []diff.Change{{LogicalID: "A", Action: diff.ActionUpdate}, {LogicalID: "B", Action: diff.ActionReplace}}, false},
	} {
		if got := followsReplacement(change, c.all); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestTheAttributesThatATemplateReads(t *testing.T) {
	parsed, err := template.Parse([]byte(`{"Resources": {"A": {"Type": "AWS::SNS::Topic"}}, "Outputs": {"O": {"Value": {"Fn::GetAtt": ["A", "TopicName"]}}, "R": {"Value": {"Ref": "A"}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	refs := []template.Reference{{Target: "A", Attribute: "TopicArn"}, {Target: "A"}, {Target: "B"}, {Target: "A", Attribute: "TopicName"}}
	got := wantedAttributes(parsed, map[string][]template.Reference{"X": refs, "Y": refs[:1]})
	if d := cmp.Diff(map[string][]string{"A": {"TopicArn", "TopicName"}}, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

func TestAHandlerMayChooseAnotherResource(t *testing.T) {
	custom := plan.Operation{ID: "C", LogicalID: "C", Type: "Custom::Thing", Action: plan.ActionUpdate}
	created, topic := custom, custom
	created.Action, topic.Type = plan.ActionCreate, "AWS::SNS::Topic"
	rec := &state.Record{Resources: map[string]*state.Resource{"C": {PhysicalID: "c"}}}
	ids := func(rec *state.Record, ops ...plan.Operation) []string {
		var out []string
		for _, op := range customResourceCleanups(plan.Plan{Operations: ops}, rec) {
			if op.Action != plan.ActionDelete || op.Phase != plan.PhaseCleanup || !op.Speculative || op.PhysicalID != "c" {
				t.Errorf("%+v", op)
			}
			out = append(out, op.ID)
		}
		return out
	}
	for _, c := range []struct {
		name string
		got  []string
		want []string
	}{
		{"an update", ids(rec, custom), []string{"C" + plan.OldSuffix}},
		{"beside a leftover", ids(rec, custom, plan.Operation{ID: "C" + plan.OldSuffix, Action: plan.ActionDelete}), []string{"C.0" + plan.OldSuffix}},
		{"a creation", ids(rec, created), nil},
		{"no custom resource", ids(rec, topic), nil},
		{"no record", ids(nil, custom), nil},
	} {
		if d := cmp.Diff(c.want, c.got); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
}
