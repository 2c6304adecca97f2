package workingstate

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAReplayShowsItsEffectOnEachResource(t *testing.T) {
	bucket := &state.Resource{PhysicalID: "b", ResourceType: "AWS::S3::Bucket", Properties: object{}}
	topic := &state.Resource{PhysicalID: "t", ResourceType: "AWS::SNS::Topic", Properties: object{"DisplayName": "now"}}
	was := &state.Resource{PhysicalID: "t", ResourceType: "AWS::SNS::Topic", Properties: object{"DisplayName": "was"}}
	rec := &state.Record{Resources: map[string]*state.Resource{"R": topic, "T": topic, "U": topic, "D": bucket, "F": bucket, "P": topic, "X": bucket}}
	op := func(id, suffix string, action plan.Action, undoes string) plan.Operation {
		return plan.Operation{ID: id + suffix, LogicalID: id, Action: action, Undoes: undoes}
	}
	const undo, old = ".undo", ".undo.old"
	changes := ReplayChanges(nil, plan.Replay{
		Plan: plan.Plan{Operations: []plan.Operation{
			op("R", undo, plan.ActionReplace, "r"), op("R", old, plan.ActionDelete, ""), // its second half is not shown
			op("X", undo, plan.ActionReplace, "x"),
			op("O", old, plan.ActionDelete, ""), op("V", old, plan.ActionDelete, "v"), op("V", undo, plan.ActionCreate, "w"),
			op("U", undo, plan.ActionUpdate, "u"), op("D", undo, plan.ActionDelete, "d"), op("F", undo, plan.ActionForget, "f"),
			op("T", undo, plan.ActionDelete, "t"), op("P", undo, plan.ActionRecord, "p"), op("C", undo, plan.ActionCreate, "c"),
		}},
		Undone: map[string]plan.Undone{
			"r": {Action: plan.ActionReplace, Before: was}, "x": {Action: plan.ActionReplace, Before: was}, "u": {Action: plan.ActionUpdate, Before: was},
		},
	}, rec)
	type shown struct {
		ID, OldType     string
		Action          diff.Action
		Stateful, Alone bool
		Changes         int
	}
	var got []shown
	for _, c := range changes {
		got = append(got, shown{c.LogicalID, c.OldType, c.Action, c.Stateful, c.RecordOnly, len(c.Changes)})
	}
	want := []shown{
		{ID: "R", Action: diff.ActionReplace, Changes: 1}, {ID: "X", Action: diff.ActionReplace, OldType: "AWS::S3::Bucket", Stateful: true},
		{ID: "O", Action: diff.ActionDelete}, {ID: "V", Action: diff.ActionDelete}, {ID: "V", Action: diff.ActionCreate},
		{ID: "U", Action: diff.ActionUpdate, Changes: 1}, {ID: "D", Action: diff.ActionDelete, Stateful: true}, {ID: "F", Action: diff.ActionDelete},
		{ID: "T", Action: diff.ActionDelete}, {ID: "P", Alone: true}, {ID: "C", Action: diff.ActionCreate},
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("shown (-want +got):\n%s", d)
	}
}

func TestWhichOperationsOfAReplayNeedThePreviousEntry(t *testing.T) {
	for action, want := range map[plan.Action]bool{
		plan.ActionCreate: true, plan.ActionUpdate: true, plan.ActionReplace: true, plan.ActionDelete: false, plan.ActionForget: false, plan.ActionRecord: false,
	} {
		p := plan.Plan{Operations: []plan.Operation{{ID: "o", Undoes: "other", Action: plan.ActionCreate}, {ID: "u", Undoes: "entry", Action: action}}}
		if got := sends(p, "entry"); got != want {
			t.Errorf("%s: sends = %v, want %v", action, got, want)
		}
		if sends(p, "none") {
			t.Error("an entry that nothing takes back needs something")
		}
	}
}

func TestAReplayWarnsOfSecretsThatItWouldHaveToSend(t *testing.T) {
	masked := &state.Resource{Properties: object{"P": "***"}}
	replay := plan.Replay{
		Plan: plan.Plan{Operations: []plan.Operation{{ID: "a", Undoes: "a", Action: plan.ActionUpdate}, {ID: "b", Undoes: "b", Action: plan.ActionUpdate}, {ID: "d", Undoes: "d", Action: plan.ActionDelete}}},
		Undone: map[string]plan.Undone{
			"a": {LogicalID: "A", Before: masked}, "b": {LogicalID: "B", Before: &state.Resource{Properties: object{"P": "p"}}}, "c": {LogicalID: "C", Before: masked},
			"d": {LogicalID: "D", Before: masked}, "e": {LogicalID: "E"},
		},
	}
	diags := replayWarnings(replay)
	if len(diags) != 1 || diags[0].LogicalID != "A" || diags[0].Path != "Properties.P" {
		t.Errorf("got the diagnostics %v, want one about Properties.P of A", diags)
	}
}

// The first deploy has replaced a topic. The second has added UpdateReplacePolicy: Retain, and has replaced it again.
func TestEachReplacementOfARollbackIsShownFromTheStateBeforeIt(t *testing.T) {
	topic := func(name, policy string) *state.Resource {
		return &state.Resource{PhysicalID: name, ResourceType: "AWS::SNS::Topic", Properties: object{"TopicName": name}, UpdateReplacePolicy: policy}
	}
	replacement := func(from, to *state.Resource) state.Segment {
		return state.Segment{Operations: []state.CompletedOperation{{
			LogicalID: "R", ChangeType: state.ChangeUpdate, ResourceType: to.ResourceType, PhysicalID: to.PhysicalID, PreviousState: from,
		}}}
	}
	first, second, third := topic("first", ""), topic("second", ""), topic("third", "Retain")
	rec := &state.Record{Resources: map[string]*state.Resource{"R": third}}
	replay := plan.BuildReplay(plan.ReplayInput{
		Journal: &state.Journal{Segments: []state.Segment{replacement(first, second), replacement(second, third)}},
		Record:  rec, Lives: func(*state.Resource) bool { return true },
	})
	var got []string
	for _, c := range ReplayChanges(nil, replay, rec) {
		got = append(got, fmt.Sprintf("%s %v to %v, retained: %t", c.Action, c.Changes[0].Old, c.Changes[0].New, c.Retain))
	}
	want := []string{"replace third to second, retained: true", "replace second to first, retained: false"}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("the changes differ from the expected ones:\n%s", d)
	}
}
