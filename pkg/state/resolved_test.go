package state_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestTheFileHasTheValueOfAPlainReferenceAndTheRecordItsText(t *testing.T) {
	const text = "{{resolve:ssm:/a}}"
	r := &state.Resource{PhysicalID: "p", ResourceType: "T", Properties: map[string]any{"Names": []any{text}}}
	released, _ := r.MarshalJSON()
	r.SetResolved([]state.Resolved{{Path: []string{"Names", "0"}, Text: text, Value: "one"}})
	file, _ := r.MarshalJSON()
	if !strings.Contains(string(file), `"Names":["one"]`) {
		t.Fatalf("%s", file)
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
