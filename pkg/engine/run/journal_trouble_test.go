package run_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestADestroyWithADamagedJournalIsRefusedBeforeItsFirstDelete(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(one("A", showing("one"))))
	key := w.states.JournalKey("App", region)
	w.putRaw(key, `{"journalVersion":`)

	w.failed(w.destroy(), says("the rollback journal is damaged"), advises(key), lives(1))
}

// lateSegment returns a world in which a failed deploy has created the resource New, a later one has succeeded, and the journal of the
// first has come back without a series, as cdkd writes it.
func lateSegment(t *testing.T) *world {
	w := newWorld(t)
	app := object{"A": showing("one"), "New": showing("two")}
	w.succeeded(w.deploy(one("A", showing("one"))))
	w.failed(w.deploy(resources(with(object{"Bad": failingAfter("New")}, app)), noRollback))
	journal := w.journal()
	journal.Segments[0].Extensions = state.SegmentExtensions{}

	w.clk.Advance(time.Minute)
	w.succeeded(w.deploy(resources(app)), noJournal)
	w.putRaw(w.states.JournalKey("App", region), string(must(json.Marshal(journal))(t)))
	return w
}

func TestARollbackRefusesASegmentThatASuccessfulDeployHasFollowed(t *testing.T) {
	w := lateSegment(t)

	w.failed(w.rollback(), says("older than a successful one"), lives(2))

	w.succeeded(w.deploy(resources(object{"A": showing("one"), "New": showing("two")})), noJournal)
}

func TestForceRollsBackASegmentThatSeemsOutdated(t *testing.T) {
	w := lateSegment(t)

	w.succeeded(w.rollback(force), lives(1))
}

func TestARollbackRefusesASegmentThatADeployOfCdkdHasFollowed(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(one("A", showing("one"))))
	w.failed(w.deploy(resources(object{"A": showing("one"), "New": showing("two"), "Bad": failingAfter("New")}), noRollback))
	w.clk.Advance(time.Minute)
	w.edit(func(rec *state.Record) { rec.Outputs = map[string]any{"Theirs": "1"} })
	err := w.states.WriteDeployment(t.Context(), "App", region, nil, state.DeploymentRun{
		RunID: "20261129T210000000Z-0000cdcd", Command: "deploy", CdkdVersion: "0.303.0", Result: "SUCCEEDED", StartedAt: state.DeploymentTime(w.clk.Now()),
	})
	if err != nil {
		t.Fatal(err)
	}

	w.failed(w.rollback(), says("older than a successful one"), lives(2))
}

func TestAnOldResourceThatARollbackCantDeleteCanBeReleased(t *testing.T) {
	version := func(name string) object {
		return object{"Topic": topic(object{"TopicName": name}), "Reader": showing(ref("Topic"))}
	}
	for name, refusal := range map[string]script{
		"the delete fails":         {fails: fails(provider.KindInvalid)},
		"the provider declines it": {skip: "its handler has failed"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.strays = true
			w.succeeded(w.deploy(resources(version("one"))))
			w.failed(w.deploy(resources(with(version("two"), object{"Bad": failingAfter("Reader")})), noRollback))
			replacement := w.record("App").Resources["Topic"].PhysicalID
			w.failed(w.deploy(resources(with(version("one"), object{"Bad": failingAfter("Reader")})), noRollback))
			w.cloud.script("delete Topic", refusal)
			w.partial(w.rollback(), advises("slipway state rm", replacement))

			input := must(json.Marshal(tasks.RemoveInput{Stack: "App", LogicalIDs: []string{replacement}}))(t)
			release := order{command: tasks.StateRemove, options: request.Options{Task: &request.Task{Input: input}}}
			same(w, "the result of state rm", runlog.ResultSucceeded, w.finish(w.submit(release)).Result)

			w.succeeded(w.rollback(), noJournal, awaits(0))
		})
	}
}
