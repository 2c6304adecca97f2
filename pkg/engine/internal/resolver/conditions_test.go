package resolver

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/template"
)

func TestWhatNeedsAnUnknownParameterIsNamed(t *testing.T) {
	for _, c := range []struct{ name, sections, what, parameter string }{
		{"a value only", `"Resources": {"T": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Ref": "P"}}}}`, "", ""},
		{"a parameter that is known", `"Resources": {"T": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Fn::ImportValue": {"Ref": "K"}}}}}`, "", ""},
		{"a loop", `"Resources": {"Fn::ForEach::L": ["X", {"Ref": "P"}, {"T${X}": {"Type": "AWS::SNS::Topic"}}]}`, "the loop L", "P"},
		{"a loop that uses it in its body", `"Resources": {"Fn::ForEach::L": ["X", ["a"], {"T${X}": {"Type": "AWS::SNS::Topic", "Properties": {"DisplayName": {"Ref": "P"}}}}]}`, "", ""},
		{"a loop in a loop", `"Resources": {"Fn::ForEach::L": ["X", ["a"], {"Fn::ForEach::M": ["Y", {"Fn::Split": [",", {"Ref": "P"}]}, {"T${X}${Y}": {"Type": "AWS::SNS::Topic"}}]}]}`, "the loop M", "P"},
		{"an import in an output", `"Resources": {"T": {"Type": "AWS::SNS::Topic"}}, "Outputs": {"O": {"Value": {"Fn::ImportValue": {"Fn::Sub": "${P}-x"}}}}`, "Fn::ImportValue", "P"},
		{"a policy", `"Resources": {"T": {"Type": "AWS::SNS::Topic", "UpdateReplacePolicy": {"Ref": "P"}}}`, "the UpdateReplacePolicy of T", "P"},
		{"a condition", `"Conditions": {"C": {"Fn::Equals": [{"Ref": "P"}, "x"]}}, "Resources": {"T": {"Type": "AWS::SNS::Topic"}}`, "the condition C", "P"},
	} {
		t.Run(c.name, func(t *testing.T) {
			parsed, err := template.Parse([]byte(`{"Transform": "AWS::LanguageExtensions", "Parameters": {"P": {"Type": "String"}, "K": {"Type": "String"}}, ` + c.sections + `}`))
			if err != nil {
				t.Fatal(err)
			}
			p := &parameters{t: parsed, unknown: []string{"P"}}
			if what, parameter := p.firstUnknown(nil); what != c.what || parameter != c.parameter {
				t.Errorf("%q needs %q, want %q needs %q", what, parameter, c.what, c.parameter)
			}
		})
	}
}

func TestALoopWithoutAListNeedsNothing(t *testing.T) {
	p := &parameters{t: &template.Template{Document: object{"Resources": object{"Fn::ForEach::L": []any{"X"}}}}, unknown: []string{"P"}}
	if what, parameter := p.firstUnknown(nil); what != "" || parameter != "" {
		t.Errorf("%q needs %q", what, parameter)
	}
}

func TestTheConditionsThatAnExpressionNames(t *testing.T) {
	for _, c := range []struct {
		v    any
		want []string
	}{
		{object{"Condition": "A"}, []string{"A"}},
		{object{"Condition": "A", "Other": object{"Condition": "B"}}, []string{"B"}},
		{object{"Condition": 1}, nil},
		{object{"Fn::If": []any{"A", object{"Condition": "B"}, "x"}}, []string{"A", "B"}},
		{object{"Fn::If": []any{}}, nil},
		{object{"Fn::If": []any{1, "x", "y"}}, nil},
		{object{"Fn::Or": []any{object{"Condition": "A"}, object{"Fn::Not": []any{object{"Condition": "B"}}}}}, []string{"A", "B"}},
		{"A", nil},
	} {
		if got := conditionsIn(c.v); !slices.Equal(got, c.want) {
			t.Errorf("%v names %v, want %v", c.v, got, c.want)
		}
	}
}
