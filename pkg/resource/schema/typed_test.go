package schema

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

func TestAStringIsConvertedOnlyWhereTheSchemaAllowsNone(t *testing.T) {
	type object = map[string]any
	boolean := &Property{Kind: KindBoolean}
	settings := &Property{Kind: KindObject, Ref: "Settings"}
	union := func(of ...*Property) *Property { return &Property{Kind: KindUnion, Alternatives: of} }

	for name, c := range map[string]struct {
		schema      *Property
		given, want any
	}{
		"a boolean with a capital":     {boolean, "True", true},
		"a boolean in capitals":        {boolean, "FALSE", false},
		"a number with spaces":         {&Property{Kind: KindInteger}, " 30 ", json.Number("30")},
		"a fraction":                   {&Property{Kind: KindNumber}, ".5", json.Number("0.5")},
		"a placeholder":                {boolean, "***", "***"},
		"a string":                     {&Property{Kind: KindString}, "007", "007"},
		"a number in place of a text":  {&Property{Kind: KindString}, json.Number("7"), json.Number("7")},
		"an unknown property":          {nil, "True", "True"},
		"a union with a string":        {union(boolean, &Property{Kind: KindString}), "True", "True"},
		"a union without a string":     {union(settings, boolean), "True", true},
		"an object or free-form JSON":  {union(settings, &Property{Kind: KindJSON}), object{"On": "True", "x": "5"}, object{"On": true, "x": "5"}},
		"a boolean or free-form JSON":  {union(&Property{Kind: KindBoolean}, &Property{Kind: KindJSON}), "True", "True"},
		"the values of a map":          {&Property{Kind: KindMap, Elem: boolean}, object{"a": "true"}, object{"a": true}},
		"a field of an item of a list": {&Property{Kind: KindList, Elem: settings}, []any{object{"On": "True", "Other": "True"}}, []any{object{"On": true, "Other": "True"}}},
	} {
		t.Run(name, func(t *testing.T) {
			typ := &Type{
				Definition:  Definition{Properties: map[string]*Property{"P": c.schema}},
				Definitions: map[string]*Definition{"Settings": {Properties: map[string]*Property{"On": boolean}}},
			}
			given := object{"P": c.given}
			original := jsonvalue.Map(given, func(leaf any) any { return leaf })

			if d := cmp.Diff(object{"P": c.want}, typ.Typed(given)); d != "" {
				t.Errorf("the result differs (-want +got):\n%s", d)
			}
			if d := cmp.Diff(original, any(given)); d != "" {
				t.Errorf("the argument was modified (-want +got):\n%s", d)
			}
		})
	}
}
