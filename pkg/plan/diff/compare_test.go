package diff

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

func TestListsAreAligned(t *testing.T) {
	for _, c := range []struct {
		name, before, after string
		want                []PropertyChange
	}{
		{"added items remove nothing", `["b","c","e"]`, `["a","b","c","d","e","f"]`,
			[]PropertyChange{{Path: "L.0", Item: true, New: "a"}, {Path: "L.3", Item: true, New: "d"}, {Path: "L.5", Item: true, New: "f"}}},
		{"items move up", `["a","b"]`, `["b","c"]`, []PropertyChange{{Path: "L.0", Item: true, Old: "a"}, {Path: "L.1", Item: true, New: "c"}}},
		{"a changed item is compared with the most similar one", `[{"A":"a","B":"b"}]`, `["x",{"A":"a","B":"c"}]`,
			[]PropertyChange{{Path: "L.0", Item: true, New: "x"}, {Path: "L.1.B", OldPath: "L.0.B", Old: "b", New: "c"}}},
		{"an item has a name", `[{"Name":"n","Value":"a"}]`, `[{"Name":"n","Value":"b"}]`, []PropertyChange{{Path: "L.0.Value", Label: "L[n].Value", Old: "a", New: "b"}}},
	} {
		_, got := Reassess(nil, "", decode(t, `{"L":`+c.before+`}`), decode(t, `{"L":`+c.after+`}`))
		if d := cmp.Diff(c.want, got); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}
}

func TestAnAlignmentCausesNoReplacement(t *testing.T) {
	typ := &schema.Type{CreateOnly: []string{"L/*/Zone"}}
	if typ.Replacement([]string{"L", "0", "Zone"}) != schema.ReplaceAlways {
		t.Fatal("the zone is not create-only")
	}
	old := decode(t, `{"L":[{"Zone":"a","Size":1},{"Zone":"a","Size":2}]}`)
	if action, changes := Reassess(typ, "", old, decode(t, `{"L":[{"Zone":"a","Size":2},{"Zone":"a","Size":3}]}`)); action != ActionUpdate {
		t.Errorf("got %s for %+v, want an update", action, changes)
	}
}

func TestADraftHasTheKnownPartsOfAString(t *testing.T) {
	const placeholder = "(known after deploy: New.Arn)"
	for expression, want := range map[string]any{
		`{"Fn::Join":["-",["a",{"Ref":"AWS::Region"},{"Fn::GetAtt":["New","Arn"]}]]}`: "a-eu-west-1-" + placeholder,
		`{"Fn::Sub":["${A} ${!B} ${New.Arn}",{"A":"a"}]}`:                             "a ${B} " + placeholder,
		`{"Fn::Base64":{"Fn::Sub":"echo ${New.Arn}"}}`:                                base64.StdEncoding.EncodeToString([]byte("echo " + placeholder)),
		`{"Fn::GetAtt":["New","Arn"]}`:                                                nil,
	} {
		parameter := func(value string) string {
			return `"P":{"Type":"AWS::SSM::Parameter","Properties":{"Type":"String","Value":` + value + `}}`
		}
		result, _ := change(t, `{`+parameter(`"old"`)+`}`, `{`+parameter(expression)+`,"New":{"Type":"AWS::SQS::Queue"}}`)
		if got := result.Changes[0].Changes[0]; !got.Unknown || got.New != nil || got.Draft != want {
			t.Errorf("%s: got %+v, want the draft %q", expression, got, want)
		}
	}
}

func TestNeitherADraftNorALabelShowsASecret(t *testing.T) {
	input := func(value, more string) Input {
		in, err := inputOf([]byte(`{"Parameters":{"Secret":{"Type":"String","NoEcho":true}},"Resources":{`+more+`"C":{"Type":"Custom::C","Properties":{
			"ServiceToken":"arn:aws:lambda:eu-west-1:123456789012:function:f","Text":{"Fn::Sub":"${Secret} `+value+`"},
			"List":[{"Name":{"Ref":"Secret"},"Value":{"Fn::Sub":"`+value+`"}}]}}}}`), map[string]string{"Secret": "marker"})
		if err != nil {
			t.Fatal(err)
		}
		return in
	}
	in := input("${New}", `"New":{"Type":"AWS::SQS::Queue"},`)
	in.Record = mustDeploy(t, input("old", "")) // The state has the secret in plaintext, as it would if cdkd had written it.
	result, _ := Compute(in)
	shown, err := json.Marshal(result.Changes)
	if err != nil || strings.Contains(string(shown), "marker") || !strings.Contains(string(shown), "List.0.Value") {
		t.Errorf("got %s, %v", shown, err)
	}
	if draft := result.Desired["C"]["Text"].(intrinsic.Unknown).Draft; draft != "" {
		t.Errorf("the desired properties have the draft %q", draft)
	}
}
