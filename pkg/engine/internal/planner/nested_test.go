package planner

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestWhatAParentPasses(t *testing.T) {
	unknown := intrinsic.Unknown{Refs: []string{"Q.Arn"}}
	for _, c := range []struct {
		name       string
		properties map[string]any
		secrets    []jsonvalue.Path
		known      map[string]string
		unknown    []string
		tags       map[string]string
		undecided  bool
		refused    bool
	}{
		{name: "nothing", properties: map[string]any{}},
		{
			name:       "texts, and what is not known",
			properties: map[string]any{"Parameters": map[string]any{"A": "a", "B": unknown, "C": true}},
			known:      map[string]string{"A": "a", "C": "true"}, unknown: []string{"B"},
		},
		{
			name:       "a secret of its own, and what the record holds in place of one",
			properties: map[string]any{"Parameters": map[string]any{"A": "hidden", "B": "b", "C": "is ***"}},
			secrets:    []jsonvalue.Path{{"Parameters", "A"}, {"TemplateURL"}},
			known:      map[string]string{"B": "b"}, unknown: []string{"A", "C"},
		},
		{
			name:       "everything from a secret",
			properties: map[string]any{"Parameters": map[string]any{"A": "hidden", "B": "b"}},
			secrets:    []jsonvalue.Path{{"Parameters"}},
			known:      map[string]string{}, unknown: []string{"A", "B"},
		},
		{name: "parameters that are not known at all", properties: map[string]any{"Parameters": unknown}, undecided: true},
		{name: "a list", properties: map[string]any{"Parameters": map[string]any{"A": []any{"a", json.Number("1")}}}, known: map[string]string{"A": "a,1"}},
		{name: "an object", properties: map[string]any{"Parameters": map[string]any{"A": map[string]any{}}}, known: map[string]string{}, refused: true},
		{
			name: "tags",
			properties: map[string]any{"Tags": []any{
				map[string]any{"Key": "team", "Value": "shop"}, map[string]any{"Key": "late", "Value": unknown},
			}},
			tags: map[string]string{"team": "shop"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := nestedStack{logicalID: "Kid"}
			diags := n.readInputs(c.properties, c.secrets)
			if !maps.Equal(n.parameters, c.known) || !slices.Equal(n.unknown, c.unknown) || !maps.Equal(n.tags, c.tags) {
				t.Errorf("passed %v, unknown %v, tags %v", n.parameters, n.unknown, n.tags)
			}
			if (n.undecided != "") != c.undecided || diags.HasErrors() != c.refused {
				t.Errorf("undecided %q, %v", n.undecided, diags)
			}
		})
	}
}

func TestANestedStackThatBecomesSomethingElseIsGone(t *testing.T) {
	parsed, err := template.Parse([]byte(`{"Resources": {"Kid": {"Type": "AWS::SNS::Topic"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	rec := workingstate.CopyRecord(nil, addrs.StackRef{Name: "Parent"})
	rec.Resources["Kid"] = &state.Resource{ResourceType: resourcetype.Stack}
	v := &secrets.Places{Template: parsed}
	found, diags := nestedIn(v, rec, diff.Result{Changes: []diff.Change{{LogicalID: "Kid", Action: diff.ActionReplace, Retain: true}}})
	if len(found) != 1 || !found[0].gone || !found[0].retained || len(diags) > 0 {
		t.Errorf("found %+v, %v", found, diags)
	}
}
