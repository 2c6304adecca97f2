package state

import (
	"errors"
	"testing"
)

func TestTheFieldsOfNewerVersionsSurviveAWrite(t *testing.T) {
	r := reloaded(t, decoded(t, stateWith(
		"version", "16", "stackInstanceId", `"`+instance+`"`, "stackIdFromInstance", "true", "terminationProtection", "true",
		"exportNames", `["Vpc"]`, "retiredNameGenerations", `{"First":0,"Second":3}`,
		"supersededResources", `[{"logicalId":"Old","state":`+okResource+`}]`,
	)))
	if r.StackInstanceID != instance || !r.StackIDFromInstance || !r.TerminationProtection {
		t.Errorf("the state is %+v", r)
	}
	wantEqual(t, "the exports", []string{"Vpc"}, r.ExportNames)
	wantEqual(t, "the retired generations", map[string]int{"First": 0, "Second": 3}, r.RetiredNameGenerations)
	wantEqual(t, "the superseded resources", []Superseded{{LogicalID: "Old", Resource: r.Resources["R"]}}, r.Superseded)
}

func TestAnInvalidFieldOfANewerVersionIsNotReadAsAbsent(t *testing.T) {
	for _, c := range []struct{ name, file, path string }{
		{"an instance ID that is not a UUID", stateWith("stackInstanceId", `"abc"`), "stackInstanceId"},
		{"a stack ID from a missing instance ID", stateWith("stackIdFromInstance", "true"), "stackIdFromInstance"},
		{"a flag that is a string", stateWith("terminationProtection", `"true"`), "terminationProtection"},
		{"a negative generation", stateWith("retiredNameGenerations", `{"A":-1}`), "retiredNameGenerations.A"},
		{"a generation with a fraction", resourceWith("nameGeneration", "1.5"), "resources.R.nameGeneration"},
		{"a position that is not a list", resourceWith("noEchoLeaves", `["Password"]`), "resources.R.noEchoLeaves.0"},
		{"a superseded resource without an entry", stateWith("supersededResources", `[{"logicalId":"Old"}]`), "supersededResources.0.state"},
		{"a move that is not an object", stateWith(pendingMoves, `["A"]`), "pendingMovesOut.0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := Decode([]byte(c.file))
			damaged, ok := errors.AsType[*DamagedError](err)
			if !ok || len(damaged.Diagnostics) != 1 {
				t.Fatalf("Decode = %v, want one damaged field", err)
			}
			wantEqual(t, "the path", c.path, damaged.Diagnostics[0].Path)
		})
	}
}

func TestWhichOutputsAreExports(t *testing.T) {
	for _, c := range []struct {
		name   string
		fields []string
		want   map[string]any
	}{
		{"all, without a list", nil, map[string]any{"A": "1", "B": "2"}},
		{"the listed ones that exist", []string{"exportNames", `["A","C"]`}, map[string]any{"A": "1"}},
		{"none, with an empty list", []string{"exportNames", `[]`}, map[string]any{}},
		{"none, with a damaged list", []string{"exportNames", `["A",7]`}, map[string]any{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, _, err := DecodeLenient([]byte(stateWith(append(c.fields, "outputs", `{"A":"1","B":"2"}`)...)))
			if err != nil {
				t.Fatal(err)
			}
			wantEqual(t, "the exports", c.want, r.Exports())
		})
	}
}
