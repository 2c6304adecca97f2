package state

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"
)

func TestAKeyInAnotherLetterCaseDoesNotOutliveAChange(t *testing.T) {
	for _, text := range []string{`{"RunID": "old"}`, `{"RunID": "old", "later": 1}`} {
		var g, again Generation
		if err := json.Unmarshal([]byte(text), &g); err != nil || g.RunID != "old" {
			t.Fatalf("%s has the run %q: %v", text, g.RunID, err)
		}
		g.RunID = "new"
		saved, err := json.Marshal(g)
		if err := errors.Join(err, json.Unmarshal(saved, &again)); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(g, again); diff != "" {
			t.Errorf("%s was saved as %s (-want +got):\n%s", text, saved, diff)
		}
	}
}

func TestUnknownKeysAreKeptAsEncodingJSONReadsThem(t *testing.T) {
	text := rapid.StringOf(rapid.RuneFrom([]rune("a\"\\{}[],: \n<é\u2028😀")))
	var value *rapid.Generator[any]
	inner := rapid.Deferred(func() *rapid.Generator[any] { return value })
	value = rapid.OneOf(text.AsAny(), rapid.SampledFrom([]any{nil, true, false, 0, -1.5e30}),
		rapid.SliceOfN(inner, 0, 2).AsAny(), rapid.MapOfN(text, inner, 0, 2).AsAny())
	rapid.Check(t, func(t *rapid.T) {
		object := rapid.MapOf(text, value).Draw(t, "object")
		object["runId"] = "run"
		data, err := json.Marshal(object)
		var want map[string]json.RawMessage
		if err := errors.Join(err, json.Unmarshal(data, &want)); err != nil {
			t.Fatal(err)
		}
		delete(want, "runId")
		if rapid.Bool().Draw(t, "indented") {
			data, err = indent(data)
		}
		var g Generation
		if err := errors.Join(err, json.Unmarshal(data, &g)); err != nil || g.RunID != "run" {
			t.Fatalf("%s has the run %q: %v", data, g.RunID, err)
		}
		if diff := cmp.Diff(want, g.Extra, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("the unknown keys of %s (-want +got):\n%s", data, diff)
		}
	})
}
