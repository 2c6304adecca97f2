package parametervalues

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

func TestAValueOverridesAnotherOnlyInItsOwnStack(t *testing.T) {
	template := []byte(`{"Parameters": {"Size": {"Type": "String"}}, "Resources": {"Q": {"Type": "AWS::SQS::Queue"}}}`)
	stacks := []*assembly.Stack{{ID: "A", Name: "A", Template: template}, {ID: "B", Name: "B", Template: template}}

	got, err := Assign([]Value{{Stack: "A", Key: "Size", Text: "flag", Overrides: true}, {Key: "Size", Text: "file"}}, stacks)
	if err != nil {
		t.Fatal(err)
	}

	for stack, want := range map[string]string{"A": "flag", "B": "file"} {
		if got[stack]["Size"] != want {
			t.Errorf("stack %s has the value %q, want %q", stack, got[stack]["Size"], want)
		}
	}
}
