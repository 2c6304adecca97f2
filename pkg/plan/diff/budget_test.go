package diff_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/budget"
)

func inputOfTemplate(t *testing.T, text string) diff.Input {
	t.Helper()
	tmpl, err := template.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return diff.Input{Template: tmpl, Dependencies: template.Dependencies(tmpl, nil)}
}

func TestCheckRefusesAValueThatDoublesFromResourceToResource(t *testing.T) {
	var resources []string
	for i := 40; i > 0; i-- { // each resource is declared before the resource that it refers to
		resources = append(resources, fmt.Sprintf(`"P%d": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": {"Fn::Sub": "${P%d.Value}${P%[2]d.Value}"}}}`, i, i-1))
	}
	ds := diff.Check(inputOfTemplate(t, `{"Resources": {`+strings.Join(resources, ",")+`, "P0": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "x"}}}}`))
	if len(ds) != 1 || !strings.HasPrefix(ds.Error(), "P24 Properties.Value: the value is too large") {
		t.Errorf("got %.500s", ds.Error())
	}
}

func TestARecordedAttributeCountsAgainstTheLimit(t *testing.T) {
	repeated := `{"Fn::Sub": "` + strings.Repeat("${Source.Data}", 20) + `"}`
	reader := `{"Type": "Custom::Reader", "Properties": {"P": ` + repeated + `}}`
	in := inputOfTemplate(t, `{"Resources": {"Source": {"Type": "Custom::Source"}, "A": `+reader+`, "B": `+reader+`}, "Outputs": {"O": {"Value": `+repeated+`}}}`)
	in.Record = &state.Record{Resources: map[string]*state.Resource{
		"Source": {ResourceType: "Custom::Source", PhysicalID: "source", Attributes: map[string]any{"Data": strings.Repeat("x", 1<<20)}},
	}}
	if _, ds := diff.Compute(in); len(ds) != 1 || !strings.HasPrefix(ds.Error(), "A Properties.P: the value is too large") {
		t.Errorf("the resources give %.500s", ds.Error())
	}
	set := diff.EvaluateOutputs(in)
	if ds := budget.Exceeded(set.Diagnostics); len(set.Unknown) != 0 || !strings.HasPrefix(ds.Error(), "Outputs.O.Value: the value is too large") {
		t.Errorf("the outputs give %.500s, and %v are unknown", ds.Error(), set.Unknown)
	}
}
