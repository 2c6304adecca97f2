package intrinsic_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// The templates are parsed, expanded, stored and read again, as in a deploy.
func TestDocumentsKeepTheOrderOfTheTemplate(t *testing.T) {
	const head = `{"Transform": "AWS::LanguageExtensions", "Parameters": {"Port": {"Type": "Number", "Default": 8080}},
	 "Conditions": {"Yes": {"Fn::Equals": ["a", "a"]}}, "Resources": {"P": {"Type": "AWS::SSM::Parameter", "Properties": {"Value": {"Fn::ToJsonString": `
	for _, c := range []struct{ name, value, want string }{
		{"an object", `{"z": 1, "a": 2}`, `{"z":1,"a":2}`},
		{"objects at every depth", `{"z": {"y": 1, "b": [{"x": null, "c": true}]}, "a": {}}`, `{"z":{"y":1,"b":[{"x":null,"c":true}]},"a":{}}`},
		{"a list of objects", `[{"z": 1.50, "a": "<&>"}]`, `[{"z":1.50,"a":"<&>"}]`},
		{"numbers of the template and of parameters", `{"port": {"Ref": "Port"}, "limit": 8080}`, `{"port":"8080","limit":8080}`},
		{"the chosen branch of Fn::If", `{"z": {"Fn::If": ["Yes", {"y": 1, "b": 2}, {}]}, "a": 1}`, `{"z":{"y":1,"b":2},"a":1}`},
		{"members that are dropped", `{"z": 1, "m": {"Ref": "AWS::NoValue"}, "a": 2}`, `{"z":1,"a":2}`},
		{"one member left that looks like a function", `{"m": {"Ref": "AWS::NoValue"}, "Ref": "AWS::Region"}`, `{"Ref":"AWS::Region"}`},
		{"a document inside of a document", `{"z": {"Fn::ToJsonString": {"y": 1, "b": 2}}, "a": 1}`, `{"z":"{\"y\":1,\"b\":2}","a":1}`},
		{"the variables of Fn::Sub", `{"z": {"Fn::Sub": ["${v}${b}", {"v": "1", "b": "2"}]}, "a": 1}`, `{"z":"12","a":1}`},
		{"what a loop makes, at its place", `{"z": 0, "Fn::ForEach::Each": ["X", ["n", "c"], {"${X}y": {"${X}q": 1, "${X}d": 2}, "${X}b": 2}], "a": 3}`,
			`{"z":0,"ny":{"nq":1,"nd":2},"nb":2,"cy":{"cq":1,"cd":2},"cb":2,"a":3}`},
		{"nothing but a loop", `{"Fn::ForEach::Each": ["X", ["n", "c"], {"${X}": 1}]}`, `{"n":1,"c":1}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := resolvedValue(t, []byte(head+c.value+`}}}}}`)); got != c.want {
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

func TestDocumentsKeepTheOrderOfATemplateInYAML(t *testing.T) {
	data, err := template.FromYAML([]byte(`
Transform: AWS::LanguageExtensions
Resources:
  P:
    Type: AWS::SSM::Parameter
    Properties:
      Value: !ToJsonString
        zone: {y: 1, b: !Sub "${AWS::Region}"}
        age: 2
`))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := resolvedValue(t, data), `{"zone":{"y":1,"b":"eu-west-1"},"age":2}`; got != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestALoopAroundADocumentKeepsItsOrder(t *testing.T) {
	data := []byte(`{"Transform": "AWS::LanguageExtensions", "Resources": {"Fn::ForEach::All": ["X", ["P"], {"${X}":
	 {"Type": "AWS::SSM::Parameter", "Properties": {"Value": {"Fn::ToJsonString": {"z${X}": "${X}", "a": {"Ref": "X"}}}}}}]}}`)
	if got, want := resolvedValue(t, data), `{"zP":"P","a":"P"}`; got != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

// resolvedValue is the Value of the resource P.
func resolvedValue(t *testing.T, source []byte) any {
	t.Helper()
	parsed, err := template.Parse(source)
	if err != nil {
		t.Fatal(err)
	}
	pseudo := intrinsic.PseudoFor("123456789012", "eu-west-1", "S")
	params, diags := parsed.BindParameters(nil, nil)
	if err := diags.Err(); err != nil {
		t.Fatal(err)
	}
	expanded, diags := intrinsic.Expand(parsed, params, pseudo)
	if err := diags.Err(); err != nil {
		t.Fatal(err)
	}
	if err := template.Validate(expanded).Err(); err != nil {
		t.Fatal(err)
	}
	stored, err := expanded.Encode()
	if err != nil {
		t.Fatal(err)
	}
	read, err := template.Parse(stored)
	if err != nil {
		t.Fatal(err)
	}
	scope := &intrinsic.Scope{Template: read, Parameters: params, Pseudo: pseudo}
	if scope.Conditions, diags = intrinsic.EvaluateConditions(read, params, pseudo); diags.HasErrors() {
		t.Fatal(diags.Err())
	}
	props, err := intrinsic.NewResolver(scope).ResolveProperties(read.Resources["P"].Properties, "Properties")
	if err != nil {
		t.Fatal(err)
	}
	return props["Value"]
}
