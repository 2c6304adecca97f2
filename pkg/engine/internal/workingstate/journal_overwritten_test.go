package workingstate

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAFormerLiveValueComesFromTheOldestUpdateThatWroteIt(t *testing.T) {
	entry := func(a, b, c string) *state.Resource {
		return &state.Resource{PhysicalID: "r", ResourceType: "AWS::SNS::Topic", Properties: object{"A": a, "B": b, "C": c}}
	}
	update := func(from, to *state.Resource, overwritten string) state.Segment {
		return state.Segment{Operations: []state.CompletedOperation{{
			LogicalID: "R", ChangeType: state.ChangeUpdate, ResourceType: to.ResourceType, PhysicalID: "r",
			PreviousState: from, Properties: to.Properties, Overwritten: []byte(overwritten),
		}}}
	}
	versions := []*state.Resource{entry("0", "0", "0"), entry("1", "1", "0"), entry("2", "2", "2")}
	journal := &state.Journal{Segments: []state.Segment{
		update(versions[0], versions[1], `{"values":{"A":"***"},"sealed":"AQ=="}`),
		update(versions[1], versions[2], `{"values":{"A":"later","B":"later","C":"***"},"sealed":"Ag=="}`),
	}}
	replay := plan.BuildReplay(plan.ReplayInput{Journal: journal, Record: &state.Record{Resources: map[string]*state.Resource{"R": versions[2]}}})

	if err := mergeOverwritten(replay, journal); err != nil {
		t.Fatal(err)
	}

	want := runstore.Overwritten{Values: object{"A": "***", "C": "***"}, SealedBy: map[string][]byte{"A": {1}, "C": {2}}}
	if d := cmp.Diff(want, runstore.DecodeOverwritten(replay.Undone["R"].Overwritten)); d != "" {
		t.Errorf("the former values (-want +got):\n%s", d)
	}
}
