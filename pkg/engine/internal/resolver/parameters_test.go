package resolver

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

type object = map[string]any

func TestAParameterWithoutAValueIsUnknownToExpressions(t *testing.T) {
	for _, c := range []struct {
		name  string
		facts FactSet
		want  []string
	}{
		{"all are given", FactSet{Parameters: object{"A": "a"}}, nil},
		{"one is secret", FactSet{Parameters: object{"A": "a"}, clear: object{"S": "s"}}, nil},
		{"one is kept", FactSet{NoEcho: secrets.NoEcho{Kept: []string{"K"}}}, []string{"parameter:K"}},
		{"one is not passed yet", FactSet{Parameters: object{"A": "a"}, unknown: []string{"U"}}, []string{"parameter:U"}},
		{"one of each", FactSet{Parameters: object{"A": "a"}, clear: object{"S": "s"}, NoEcho: secrets.NoEcho{Kept: []string{"K"}}, unknown: []string{"U"}}, []string{"parameter:K", "parameter:U"}},
		{"one is secret and one is kept", FactSet{clear: object{"S": "s"}, NoEcho: secrets.NoEcho{Kept: []string{"K"}}}, []string{"parameter:K"}},
		{"one is kept and one is not passed yet", FactSet{NoEcho: secrets.NoEcho{Kept: []string{"K"}}, unknown: []string{"U"}}, []string{"parameter:K", "parameter:U"}},
	} {
		given := maps.Clone(c.facts.Parameters)
		values := c.facts.values()
		if d := cmp.Diff(c.want, intrinsic.HasUnknown(values)); d != "" {
			t.Errorf("%s: unknown (-want +got):\n%s", c.name, d)
		}
		if n := len(c.facts.Parameters) + len(c.facts.clear) + len(c.want); len(values) != n || c.facts.clear["S"] != values["S"] || values["A"] != c.facts.Parameters["A"] {
			t.Errorf("%s: got the values %v, want %d values that include the given ones", c.name, values, n)
		}
		if !maps.Equal(given, c.facts.Parameters) {
			t.Errorf("%s: the facts have become %v", c.name, c.facts.Parameters)
		}
	}
}

func TestAParameterWithoutAValueIsNotBound(t *testing.T) {
	full := &template.Template{Parameters: map[string]*template.Parameter{"A": {}, "K": {}, "U": {}}}
	for _, c := range []struct {
		kept, unknown []string
		want          []string
	}{
		{nil, nil, []string{"A", "K", "U"}}, {[]string{"K"}, nil, []string{"A", "U"}}, {nil, []string{"U"}, []string{"A", "K"}}, {[]string{"K"}, []string{"U"}, []string{"A"}},
	} {
		p := &parameters{t: full, kept: c.kept, unpassed: c.unknown}
		if d := cmp.Diff(c.want, slices.Sorted(maps.Keys(p.bindable().Parameters))); d != "" || len(full.Parameters) != 3 {
			t.Errorf("kept %v, unknown %v (-want +got):\n%s", c.kept, c.unknown, d)
		}
	}
}

func TestThePlanThatWasShownIsBoundToItsParameters(t *testing.T) {
	seen := map[string]string{}
	for name, f := range map[string]FactSet{
		"none": {}, "a value": {Given: map[string]string{"P": "a"}}, "another value": {Given: map[string]string{"P": "b"}},
		"a secret": {NoEcho: secrets.NoEcho{Digests: map[string]string{"P": "a"}}}, "another secret": {NoEcho: secrets.NoEcho{Digests: map[string]string{"P": "b"}}},
	} {
		digest, err := f.ParameterDigest(&template.Template{Parameters: map[string]*template.Parameter{"P": {}}})
		if other, taken := seen[digest]; err != nil || taken {
			t.Errorf("%s and %s have one digest, %v", name, other, err)
		}
		seen[digest] = name
	}
}

func TestWhatTheSidecarSaysOfParameters(t *testing.T) {
	given, recorded := map[string]string{"P": "p"}, map[string]string{"S": "digest"}
	gen := FactSet{NoEcho: secrets.NoEcho{Recorded: recorded}}.Generation(given)
	if gen.Extensions != (state.GenerationExtensions{}) || !maps.Equal(gen.Parameters, given) || !maps.Equal(gen.NoEcho, recorded) {
		t.Errorf("got %+v, want only the parameters %v and the NoEcho entries %v", gen, given, recorded)
	}
	gen = FactSet{NoEcho: secrets.NoEcho{Conditions: map[string]state.RecordedCondition{"C": {Value: true, Basis: "b"}}}}.Generation(given)
	if got := string(gen.Extensions.Conditions); got != `{"C":{"value":true,"basis":"b"}}` {
		t.Errorf("conditions %s", got)
	}
}

func TestSealedParametersAreNotOpenedWithoutAVault(t *testing.T) {
	if err := (&FactSet{}).Open(t.Context(), nil, "run"); err != nil {
		t.Errorf("where there are none: %v", err)
	}
	if err := (&FactSet{NoEcho: secrets.NoEcho{EntryID: "handle"}}).Open(t.Context(), nil, "run"); err == nil {
		t.Error("where there are some: no error")
	}
	if err := (&FactSet{}).Seal(t.Context(), nil, "run"); err != nil {
		t.Errorf("nothing is sealed: %v", err)
	}
}
