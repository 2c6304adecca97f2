package intrinsic

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/template"
)

// markedIn resolves properties written as JSON. The parameters "Password" and "Other" and the attribute "Maker.Token" are secret. The
// topic "New" does not exist yet.
func markedIn(t *testing.T, properties string) (any, []Mark) {
	t.Helper()
	tmpl, err := template.Parse([]byte(`{
		"Parameters":{"Password":{"Type":"String"},"Other":{"Type":"String"},"Plain":{"Type":"String"},"Index":{"Type":"Number"}},
		"Mappings":{"M":{"a":{"b":"c"}}},
		"Conditions":{"Yes":{"Fn::Equals":["a","a"]},"No":{"Fn::Equals":["a","b"]}},
		"Resources":{"Topic":{"Type":"AWS::SNS::Topic"},"New":{"Type":"AWS::SNS::Topic"},"Maker":{"Type":"Custom::Maker"},
			"R":{"Type":"AWS::SSM::Parameter","Properties":` + properties + `}}}`))
	if err != nil {
		t.Fatal(err)
	}
	resolver := NewResolver(&Scope{
		Template: tmpl, Conditions: map[string]bool{"Yes": true, "No": false}, Pseudo: PseudoFor("111111111111", "eu-west-1", "S"),
		Parameters: map[string]any{"Password": "a", "Other": "o", "Plain": "plain", "Index": json.Number("0")},
		Resources: map[string]Resource{
			"Topic": {Type: "AWS::SNS::Topic", PhysicalID: "arn:aws:sns:eu-west-1:111111111111:T"},
			"Maker": {Type: "Custom::Maker", PhysicalID: "maker", Attributes: map[string]any{"Token": "t", "Size": "s"}},
		},
		Secret: func(name string) bool { return name == "Password" || name == "Other" || name == "Maker.Token" },
	})
	out, marks, err := resolver.ResolvePropertiesMarked(tmpl.Resources["R"].Properties, "Properties")
	if err != nil {
		t.Fatal(err)
	}
	return out, marks
}

func TestAValueCarriesItsMarkThroughFunctions(t *testing.T) {
	for properties, want := range map[string]string{
		`{"A":{"Ref":"Password"}}`:                                                                       `A`,
		`{"A":{"Fn::Sub":"x${Password}y"}}`:                                                              `A`,
		`{"A":{"Fn::Sub":"x${!Password}y"}}`:                                                             ``,
		`{"A":{"Fn::Sub":["${V}",{"V":{"Ref":"Password"}}]}}`:                                            `A`,
		`{"A":{"Fn::Sub":["${Password}",{"Password":"own"}]}}`:                                           ``,
		`{"A":{"Fn::Base64":{"Fn::Join":["",["a",{"Ref":"Password"}]]}}}`:                                `A`,
		`{"A":{"Fn::Select":[0,{"Fn::Split":[",",{"Ref":"Password"}]}]}}`:                                `A`,
		`{"A":{"B.c":[{"Ref":"Plain"},{"Ref":"Password"}]}}`:                                             `A/B.c/1`,
		`{"A":[{"Ref":"AWS::NoValue"},{"Fn::If":["No","x",{"Ref":"AWS::NoValue"}]},{"Ref":"Password"}]}`: `A/0`,
		`{"A":{"Fn::If":["Yes",{"B":{"Ref":"Password"},"C":"c"},{"Ref":"Other"}]}}`:                      `A/B`,
		`{"A":{"Fn::If":["No",{"Ref":"Password"},"x"]}}`:                                                 `(A)`,
		`{"A":{"Fn::Join":["",[{"Fn::If":["No",{"Ref":"Password"},"x"]}]]}}`:                             ``,
		`{"A":{"Fn::ToJsonString":{"k":{"Ref":"Password"}}},"B":{"Ref":"Topic"}}`:                        `A`,
		`{"A":{"Fn::GetAtt":["Maker","Token"]},"B":{"Fn::Sub":"${Maker.Size} ${Maker.Token}"}}`:          `A B`,
		`{"A":{"Fn::GetAtt":["Maker","Size"]}}`:                                                          ``,
	} {
		_, marks := markedIn(t, properties)
		var found []string
		for _, m := range marks {
			path := strings.Join(m.Path, "/")
			if m.Past {
				path = "(" + path + ")"
			}
			found = append(found, path)
		}
		if got := strings.Join(found, " "); got != want {
			t.Errorf("%s is marked at %q, want %q", properties, got, want)
		}
	}
}

// The format of Mark.Origin must not change, because digests of it are stored.
func TestTheOriginOfASecretValue(t *testing.T) {
	for expression, want := range map[string]string{
		`{"Ref":"Password"}`: `[{"Ref":"Password"},["Password"]]`,
		`{"Fn::Sub":"x${Password}y ${Plain} ${Topic.TopicName} ${!Raw}"}`:                                                                                  `[["Fn::Sub","x${Password}y ${Plain} ${Topic.TopicName} ${!Raw}",{"Password":{"Ref":"Password"},"Plain":"plain","Topic.TopicName":"T"}],["Password"]]`,
		`{"Fn::Sub":["${V} ${Plain}",{"V":{"Ref":"Password"},"W":{"Ref":"Plain"}}]}`:                                                                       `[["Fn::Sub","${V} ${Plain}",{"Plain":"plain","V":{"Ref":"Password"},"W":"plain"}],["Password"]]`,
		`{"Fn::Base64":{"Fn::Join":["",["a",{"Ref":"AWS::NoValue"},{"Ref":"Plain"},{"Ref":"Password"}]]}}`:                                                 `[["Fn::Base64",["Fn::Join",["",["a","plain",{"Ref":"Password"}]]]],["Password"]]`,
		`{"Fn::Select":[{"Ref":"Index"},{"Fn::Split":[",",{"Ref":"Password"}]}]}`:                                                                          `[["Fn::Select",[0,["Fn::Split",[",",{"Ref":"Password"}]]]],["Password"]]`,
		`{"Fn::FindInMap":["M",{"Ref":"Password"},"b"]}`:                                                                                                   `[["Fn::FindInMap",["M",{"Ref":"Password"},"b"],{"M":{"a":{"b":"c"}}}],["Password"]]`,
		`{"Fn::Join":["",[{"Fn::If":["Yes",{"Ref":"Password"},"x"]},{"Fn::If":["No","x",{"Ref":"AWS::NoValue"}]},{"Fn::If":["No","x",{"Ref":"Plain"}]}]]}`: `[["Fn::Join",["",[{"Ref":"Password"},"plain"]]],["Password"]]`,
		`{"Fn::ToJsonString":{"z":{"Ref":"Password"},"a":{"Ref":"Index"},"n":{"Ref":"AWS::NoValue"},"l":[1,true,null]}}`:                                   `[["Fn::ToJsonString",{"a":0,"l":[1,true,null],"n":null,"z":{"Ref":"Password"}}],["Password"]]`,
		`{"Fn::If":["Yes",{"Fn::Sub":"${Other}${Password}${Maker.Token}"},"x"]}`:                                                                           `[["Fn::Sub","${Other}${Password}${Maker.Token}",{"Maker.Token":{"Ref":"Maker.Token"},"Other":{"Ref":"Other"},"Password":{"Ref":"Password"}}],["Maker.Token","Other","Password"]]`,
	} {
		_, marks := markedIn(t, `{"A":`+expression+`}`)
		if len(marks) != 1 || marks[0].Waits != nil {
			t.Fatalf("%s has the marks %+v", expression, marks)
		}
		got, err := json.Marshal([]any{marks[0].Origin, marks[0].Secrets})
		if err != nil || string(got) != want {
			t.Errorf("%s comes from\n%s, want\n%s (%v)", expression, got, want, err)
		}
	}
}

func TestAMarkSaysWhatTheValueWaitsFor(t *testing.T) {
	out, marks := markedIn(t, `{"A":{"Fn::Sub":"${Password} ${New} ${New.TopicName} ${Topic}"},"B":"b"}`)
	waits := []string{"New", "New.TopicName"}
	if want := any(map[string]any{"A": Unknown{Refs: waits}, "B": "b"}); !reflect.DeepEqual(out, want) {
		t.Errorf("resolved: %s", cmp.Diff(want, out))
	}
	if len(marks) != 1 || !reflect.DeepEqual(marks[0].Waits, waits) {
		t.Errorf("marks %+v", marks)
	}
}
