package secrets

import (
	"context"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

type object = map[string]any

const reference = "{{resolve:secretsmanager:db}}"

func TestAReferenceIsTakenToHaveItsObservedValue(t *testing.T) {
	other := "{{resolve:secretsmanager:other}}"
	for _, c := range []struct {
		name                            string
		recorded, expression, seen, out any
	}{
		{"the same reference", reference, reference, "value", "value"},
		{"another one", other, reference, "value", other},
		{"a text that stays", "a", "a", "b", "a"},
		{"a text where there was a reference", reference, "a", "value", reference},
		{"a secret, of which the reference is seen", reference, reference, reference, reference},
		{"a secret that is masked", reference, reference, "***", reference},
		{"what can't be read", reference, reference, nil, reference},
		{"a number", 1, reference, "value", 1},
		{"in objects and lists", object{"A": []any{reference, other}, "B": reference}, object{"A": []any{reference, reference}}, object{"A": []any{"value", "value"}},
			object{"A": []any{"value", other}, "B": reference}},
		{"an object in place of something else", object{"A": reference}, reference, "value", object{"A": reference}},
		{"an object that is seen as something else", object{"A": reference}, object{"A": reference}, "value", object{"A": reference}},
		{"a list in place of something else", []any{reference}, reference, "value", []any{reference}},
		{"a list that is seen as something else", []any{reference}, []any{reference}, "value", []any{reference}},
		{"a list that grows", []any{reference}, []any{reference, "b"}, []any{"value"}, []any{reference}},
		{"a list that is seen longer", []any{reference}, []any{reference}, []any{"value", "b"}, []any{reference}},
	} {
		if d := cmp.Diff(c.out, asObserved(c.recorded, c.expression, c.seen)); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
}

// newValues is an account in which every secret has the value "new".
type newValues struct{ secret.Source }

func (newValues) SecretString(context.Context, secret.Where, string, string, string) (string, error) {
	return "new", nil
}

func TestWhatWasSentBeforeAnUpdate(t *testing.T) {
	before, err := format.Marshal(&state.Resource{PhysicalID: "a", ResourceType: "T", Properties: object{}, ObservedProperties: object{"Name": "old", "Description": "old"}})
	if err != nil {
		t.Fatal(err)
	}
	recorded := object{"Name": reference, "Description": reference, "Plain": "p"}
	for typeName, want := range map[string]object{
		"AWS::Athena::WorkGroup": {"Name": "new", "Description": "old", "Plain": "p"}, // its name can't be changed
		"Custom::Thing":          {"Name": "new", "Description": "new", "Plain": "p"},
	} {
		vault := Vault{Secrets: newValues{}}.ForOperation("run", runlog.Op{})
		input := runstore.OperationInput{Operation: plan.Operation{Action: plan.ActionUpdate, Type: typeName}, Properties: recorded, Before: runlog.EntryOf(string(before))}
		_, req, err := vault.Reveal(t.Context(), nil, input, provider.Request{Type: typeName, Properties: recorded, Previous: recorded})
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, req.Previous); d != "" {
			t.Errorf("%s (-want +got):\n%s", typeName, d)
		}
	}
}
