package migration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestAnAttributeIsRecoveredOnlyIfOneValueFits(t *testing.T) {
	const a, b = `{"Fn::GetAtt": ["C", "A"]}`, `{"Fn::GetAtt": ["C", "B"]}`
	for name, c := range map[string]struct{ expression, deployed, want string }{
		"the attribute itself":     {a, `"v"`, "C.A=v"},
		"a number":                 {a, `5`, "C.A=5"},
		"a list":                   {a, `["x", "y"]`, "C.A=[x y]"},
		"a Sub":                    {`{"Fn::Sub": "id-${C.A}.${C}"}`, `"id-v.w.c"`, "C.A=v.w"},
		"a Join that has it twice": {`{"Fn::Join": ["/", [` + a + `, "x", ` + a + `]]}`, `"v/w/x/v/w"`, "C.A=v/w"},
		"user data":                {`{"Fn::Base64": {"Fn::Sub": "id=${C.A}"}}`, `"aWQ9dg=="`, "C.A=v"},
		"a document as text":       {`{"Url": ` + a + `}`, `"{\"Url\": \"v\"}"`, "C.A=v"},
		"tags in another order": {
			`[{"Key": "a", "Value": ` + a + `}, {"Key": "b", "Value": ` + b + `}]`,
			`[{"Key": "b", "Value": "w"}, {"Key": "c", "Value": "x"}, {"Key": "a", "Value": "v"}]`, "C.A=v C.B=w",
		},
		"the item that is left":   {`["x", ` + a + `]`, `["v", "x"]`, "C.A=v"},
		"two unknown items":       {`[` + a + `, ` + b + `]`, `["v", "w"]`, ""},
		"an item added by hand":   {`[` + a + `]`, `["v", "w"]`, ""},
		"two unknowns in a text":  {`{"Fn::Sub": "${C.A}-${C.B}"}`, `"v-w"`, ""},
		"a part of the attribute": {`{"Fn::Select": [0, {"Fn::Split": [":", ` + a + `]}]}`, `"v"`, ""},
		"another prefix":          {`{"Fn::Sub": "id-${C.A}"}`, `"no-v"`, ""},
		"asterisks":               {a, `"****"`, ""},
		"asterisks in a text":     {`{"Fn::Sub": "id-${C.A}"}`, `"id-*****"`, ""},
		"an echo of the request":  {a, `"` + unknownMarker + `"`, ""},
		"no value":                {`{"Url": ` + a + `}`, `{}`, ""},
	} {
		parsed, err := template.Parse([]byte(`{"Resources": {"C": {"Type": "Custom::C"}, "R": {"Type": "Custom::R", "Properties": {"P": ` + c.expression + `}}}}`))
		var deployed any
		if err != nil || format.Unmarshal([]byte(c.deployed), &deployed) != nil {
			t.Fatalf("%s is not JSON: %v", name, err)
		}
		unknown := map[string]any{"A": intrinsic.Unknown{Refs: []string{"C.A"}}, "B": intrinsic.Unknown{Refs: []string{"C.B"}}}
		scope := &intrinsic.Scope{Template: parsed, Resources: map[string]intrinsic.Resource{"C": {Type: "Custom::C", PhysicalID: "c", Attributes: unknown}}}
		found, _ := solver{resolver: intrinsic.NewResolver(scope)}.match(parsed.Resources["R"].Properties["P"], deployed)
		var got []string
		for _, r := range found {
			got = append(got, fmt.Sprint(r.ref, "=", r.value))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheAppRestoresWhatGetTemplateHasLost(t *testing.T) {
	for name, c := range map[string]struct{ deployed, app, want string }{
		"a string and a key":            {`{"f?r": "a ? b"}`, `{"für": "a — b"}`, `{"für":"a—b"}`},
		"an emoji in either form":       {`["a?", "b??"]`, `["a🚀", "b🚀"]`, `["a🚀","b🚀"]`},
		"an item that has moved":        {`["f?r"]`, `["new", "für"]`, `["für"]`},
		"two strings that both fit":     {`["f?r", "f?r", "f?r"]`, `["für", "fär", "f?r"]`, `["für","fär","f?r"]`},
		"a string that has been edited": {`["f?r"]`, `["fürs"]`, `["f?r"]`},
	} {
		got, err := restoreText([]byte(c.deployed), []byte(c.app))
		if text := strings.Join(strings.Fields(string(got)), ""); err != nil || text != c.want {
			t.Errorf("%s: got %s, %v, want %s", name, text, err, c.want)
		}
	}
}
