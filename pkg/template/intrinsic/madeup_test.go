package intrinsic

import (
	"encoding/json"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/madeup"
	"github.com/slipway-cdk/slipway/pkg/template"
)

func resolveWithValue(t *testing.T, source, value string, simulated bool) (any, error) {
	t.Helper()
	var expression any
	if err := json.Unmarshal([]byte(source), &expression); err != nil {
		t.Fatal(err)
	}
	return NewResolver(&Scope{
		Template:   &template.Template{Mappings: map[string]any{"Sizes": map[string]any{"prod": map[string]any{"Cpu": "4"}}}},
		Parameters: map[string]any{"V": value, "Later": Unknown{Refs: []string{"Later"}}},
		Pseudo:     Pseudo{Simulated: simulated},
	}).Resolve(expression, "")
}

func TestAFunctionThatFailsOnAMadeUpValueYieldsAnotherOnlyInTheSandbox(t *testing.T) {
	value := madeup.From("a")
	seen := map[any]bool{value: true}
	for _, source := range []string{
		`{"Fn::Select": [0, {"Ref": "V"}]}`,
		`{"Fn::Select": [1, {"Ref": "V"}]}`,
		`{"Fn::Select": [{"Ref": "V"}, ["a"]]}`,
		`{"Fn::Select": [2, {"Fn::Split": ["/", {"Fn::Sub": "x/${V}"}]}]}`,
		`{"Fn::Join": [",", {"Ref": "V"}]}`,
		`{"Fn::Length": {"Ref": "V"}}`,
		`{"Fn::Select": [0, {"Fn::Cidr": [{"Ref": "V"}, 4, 8]}]}`,
		`{"Fn::Cidr": ["10.0.0.0/16", {"Ref": "V"}, 8]}`,
		`{"Fn::FindInMap": ["Sizes", {"Ref": "V"}, "Cpu"]}`,
	} {
		got, err := resolveWithValue(t, source, value, true)
		again, _ := resolveWithValue(t, source, value, true)
		if err != nil || !madeup.Is(got) || seen[got] || got != again {
			t.Errorf("%s gives %v and then %v, want one new made-up value: %v", source, got, again, err)
		}
		seen[got] = true
		if got, err := resolveWithValue(t, source, value, false); err == nil {
			t.Errorf("%s gives %v on AWS, want an error", source, got)
		}
		if got, err := resolveWithValue(t, source, "real", true); err == nil {
			t.Errorf("%s gives %v for a real value, want an error", source, got)
		}
	}
}

func TestAMadeUpValueDoesNotHideAMistakeInTheTemplate(t *testing.T) {
	for _, source := range []string{
		`{"Fn::Select": [2, [{"Ref": "V"}, "b"]]}`,
		`{"Fn::Select": [-1, {"Fn::Split": ["/", {"Ref": "V"}]}]}`,
		`{"Fn::Select": ["first", {"Ref": "V"}]}`,
		`{"Fn::Sub": "${V}-${Nothing}"}`,
		`{"Fn::Cidr": [{"Ref": "V"}, 0, 8]}`,
		`{"Fn::FindInMap": ["Nothing", {"Ref": "V"}, "Cpu"]}`,
	} {
		if got, err := resolveWithValue(t, source, madeup.From("a"), true); err == nil {
			t.Errorf("%s gives %v, want an error", source, got)
		}
	}
}

func TestNoValueIsMadeUpFromAnUnknownOne(t *testing.T) {
	got, err := resolveWithValue(t, `{"Fn::Select": [{"Ref": "V"}, {"Ref": "Later"}]}`, madeup.From("a"), true)
	if err != nil || HasUnknown(got) == nil {
		t.Errorf("the result is %v, want an unknown value: %v", got, err)
	}
}
