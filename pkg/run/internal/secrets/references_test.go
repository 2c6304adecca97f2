package secrets

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/format"
	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/state"
)

type object = map[string]any

const reference = "{{resolve:secretsmanager:db}}"

func TestOnlyTheTextOfADynamicReferenceIsReplaced(t *testing.T) {
	for _, c := range []struct {
		name                             string
		expression, resolved, there, out any
	}{
		{"a text without one", "a", "a", "opened", "opened"},
		{"a text with one", reference, "value", reference, "value"},
		{"in objects and lists", object{"A": []any{"a", reference}, "B": "b"}, object{"A": []any{"a", "value"}, "B": "b"},
			object{"A": []any{"opened", reference}, "B": "b"}, object{"A": []any{"opened", "value"}, "B": "b"}},
		{"where an object has become something else", object{"A": reference}, "value", object{"A": reference}, object{"A": reference}},
		{"where there is no object", object{"A": reference}, object{"A": "value"}, "text", "text"},
		{"where a list has become something else", []any{reference}, "value", []any{reference}, []any{reference}},
		{"where there is no list", []any{reference}, []any{"value"}, "text", "text"},
		{"where the resolved list is longer", []any{reference}, []any{"value", "more"}, []any{reference}, []any{reference}},
		{"where the list is longer", []any{reference}, []any{"value"}, []any{reference, "more"}, []any{reference, "more"}},
	} {
		if d := cmp.Diff(c.out, inReferences(c.expression, c.resolved, c.there)); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
}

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
		got := sentBefore(recorded, recorded, object{"Name": "new", "Description": "new", "Plain": "p"}, lastObserved(runstore.OperationInput{Before: before}, provider.Request{Type: typeName}.Schema()))
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", typeName, d)
		}
	}
}
