package state_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAPlainReferenceIsResolvedInTheFileButNotInMemory(t *testing.T) {
	const text = "{{resolve:ssm:/a}}"
	r := &state.Resource{PhysicalID: "p", ResourceType: "T", Properties: map[string]any{"Names": []any{text}}}
	released, _ := r.MarshalJSON()
	r.SetResolved([]state.Resolved{{Path: []string{"Names", "0"}, Text: text, Value: "one"}})
	file, _ := r.MarshalJSON()
	if !strings.Contains(string(file), `"Names":["one"]`) {
		t.Fatalf("got %s, want the resolved value in Names", file)
	}
	byCdkd := strings.Replace(string(file), `["one"]`, `["two"]`, 1)
	for body, want := range map[string]string{string(released): text, string(file): text, byCdkd: "two"} {
		read, err := state.DecodeResource([]byte(body))
		if err != nil {
			t.Fatal(err)
		}
		if again, _ := read.MarshalJSON(); read.Properties["Names"].([]any)[0] != want || string(again) != body {
			t.Errorf("%s is read as %v and written as %s", body, read.Properties, again)
		}
	}
}

func TestTheFileHasTheValueOfAPlainReferenceInAnOutput(t *testing.T) {
	const text = "{{resolve:ssm:/a}}"
	rec := &state.Record{Version: 8, StackName: "App", Outputs: map[string]any{"Name": text}}
	released, _ := rec.MarshalJSON()
	list := []state.Resolved{{Path: []string{"Name"}, Text: text, Value: "one"}}
	changed := rec.SetResolved(list)
	again := rec.SetResolved(list)
	file, _ := rec.MarshalJSON()
	if !changed || again || !strings.Contains(string(file), `"Name":"one"`) || rec.ResolvedExports()["Name"] != "one" {
		t.Fatalf("got changed %t, changed again %t and file %s, want true, false and the resolved value in Name", changed, again, file)
	}
	byCdkd := strings.Replace(string(file), `"Name":"one"`, `"Name":"two"`, 1)
	for body, want := range map[string]string{string(released): text, string(file): text, byCdkd: "two"} {
		if read, err := state.Decode([]byte(body)); err != nil || read.Outputs["Name"] != want {
			t.Errorf("%s is read as %+v, %v", body, read, err)
		}
	}
}
