package diff

import (
	"reflect"
	"testing"
)

func TestEachPassEitherDecidesOrNotes(t *testing.T) {
	for i, p := range passes {
		if (p.decide == nil) == (p.note == nil) {
			t.Errorf("row %d has both functions or none, want one", i)
		}
	}
}

func TestThePlannerRevisesAVerdict(t *testing.T) {
	recordOnly := Change{Action: ActionNone, RecordOnly: true}
	update := Change{Action: ActionUpdate}
	speculativeUpdate := Change{Action: ActionUpdate, Speculative: true}
	speculativeReplacement := Change{Action: ActionReplace, Speculative: true}
	mayReplace := Change{Action: ActionUpdate, MayReplace: true}
	custom := Change{Type: "Custom::Seed", Action: ActionUpdate, MayReplace: true}

	for _, test := range []struct {
		name         string
		occasion     Occasion
		change, want Change
	}{
		{"a handler may replace its resource", HandlerDecides, update, mayReplace},
		{"a revert needs a request to AWS", RevertsDrift, recordOnly, update},
		{"a revert makes an update certain", RevertsDrift, speculativeUpdate, update},
		{"a revert leaves a replacement speculative", RevertsDrift, speculativeReplacement, speculativeReplacement},
		{"the worst case of a possible replacement is a speculative one", WorstCase, mayReplace, speculativeReplacement},
		{"the worst case of a custom resource is its update", WorstCase, custom, custom},
		{"a prediction makes an update certain", PredictedToChange, speculativeUpdate, update},
		{"a resource that is written again needs a request to AWS", WrittenAgain, recordOnly, update},
		{"an update that is written again stays speculative", WrittenAgain, speculativeUpdate, speculativeUpdate},
	} {
		t.Run(test.name, func(t *testing.T) {
			got := test.change
			got.Revise(test.occasion)
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("got %+v, want %+v", got, test.want)
			}
		})
	}
}
