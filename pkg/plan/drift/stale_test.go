package drift

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAnUpdateTakesNeitherAStaleReadNorDriftIntoTheBaseline(t *testing.T) {
	variables := func(pairs ...string) map[string]any {
		all := map[string]any{}
		for pair := range slices.Chunk(pairs, 2) {
			all[pair[0]] = pair[1]
		}
		return map[string]any{"Environment": map[string]any{"Variables": all}}
	}
	first := variables("A", "1", "B", "1")
	for name, c := range map[string]struct {
		sent, read map[string]any
		drifted    []string
	}{
		"a removed field":        {variables("A", "1"), first, []string{}},
		"an added field":         {variables("A", "1", "B", "1", "C", "1"), first, []string{}},
		"drift in another field": {variables("A", "2", "B", "1"), variables("A", "2", "B", "by hand"), []string{"Environment"}},
	} {
		before := &state.Resource{ResourceType: "AWS::Lambda::Function", Properties: first, ObservedProperties: first}
		after := &state.Resource{ResourceType: before.ResourceType, Properties: c.sent, ObservedProperties: c.read}
		AfterUpdate(nil, before, after, c.drifted, nil)
		if got := (Subject{Resource: after}).Revert(variables("A", "edited"), []string{"Environment"}).Desired; text(got) != text(c.sent) {
			t.Errorf("%s: a revert sends %v, want %v", name, got, c.sent)
		}
	}
}
