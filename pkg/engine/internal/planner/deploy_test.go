package planner

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/template"
)

func TestWhichChangesFollowFromAReplacement(t *testing.T) {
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
			t.Errorf("%s: followsReplacement = %v, want %v", c.name, got, c.want)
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
