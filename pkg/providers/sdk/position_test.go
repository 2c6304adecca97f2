package sdk

import (
	"encoding/json"
	"reflect"
	"testing"
)

// The test data of release 0.9.0 has no stopped canary and no create that was cut off, so this test holds those parts of its handles.
func TestAStoppedUpdateOfAReleaseKeepsItsProgress(t *testing.T) {
	for stored, want := range map[string]position{
		`{"operation":"update","phase":"setup"}`: {Operation: opUpdate, Phase: phaseSetup},
		`{"operation":"update","phase":"facets","stopped":true,"kept":{"FunctionVersion":"1"}}`: {
			Operation: opUpdate, Phase: phaseFacets, Stopped: true, Kept: map[string]any{"FunctionVersion": "1"},
		},
	} {
		var got position
		if err := json.Unmarshal([]byte(stored), &got); err != nil {
			t.Fatal(err)
		}

		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s is read as %+v, want %+v", stored, got, want)
		}
	}
}
