package run_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// row is a template of four topics, one after the other: each is a wave.
func row() object {
	return resources(object{
		"A": topic(object{}), "B": with(topic(object{}), object{"DependsOn": "A"}),
		"C": with(topic(object{}), object{"DependsOn": "B"}), "D": with(topic(object{}), object{"DependsOn": "C"}),
	})
}

func kinds(m *machine) []step.Kind {
	var out []step.Kind
	for _, step := range m.steps {
		out = append(out, step.Kind)
	}
	return out
}

// TestARunContinuesInASuccessorWhenItsBudgetIsSpent: a wave of one item costs 32 events. A step that still fits is done, and
// an end is never put off.
func TestARunContinuesInASuccessorWhenItsBudgetIsSpent(t *testing.T) {
	w := newWorld(t)
	w.engine.History = 64
	m := w.submitDeploy(row())
	h := w.finish(m)
	want := []step.Kind{step.Wave, step.Wave, step.Continue, step.Wave, step.Wave, step.Ended}
	if d := cmp.Diff(want, kinds(m)); d != "" || h.Result != runlog.ResultSucceeded {
		t.Errorf("steps (-want +got):\n%s\n%s", d, w.story(h.RunID))
	}
	equal(t, 4, h.Waves, "the header counts %d waves")
}

// TestOperationsWhoseFunctionsNeverRunAreGivenUpTogether, and each is told of once.
func TestOperationsWhoseFunctionsNeverRunAreGivenUpTogether(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(resources(object{"A": topic(object{}), "B": topic(object{}), "C": topic(object{})}), noRollback)
	m.onItem = func(it step.Item) bool { return it.Op != "C" }
	h := w.finish(m)
	waves := map[string]int{}
	for _, ev := range w.events(h.RunID, runlog.OpFail) {
		waves[ev.LogicalID] += ev.Wave
		if ev.Error == nil || ev.Error.Code != "NotInvoked" {
			t.Errorf("got the event %+v, want the error NotInvoked", ev)
		}
	}
	if len(waves) != 2 || waves["A"] == 0 || waves["A"] != waves["B"] || h.Counts.Failed != 2 || h.Counts.Created != 1 {
		t.Errorf("given up in the waves %v, %+v: %s", waves, h.Counts, w.story(h.RunID))
	}
}

func TestAnAssetWhosePublisherNeverRunsIsReportedAsAnAsset(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	m.onItem = func(it step.Item) bool { return it.Op == "asset.data" }
	h := w.finish(m)
	told := w.events(h.RunID, runlog.AssetFailed)
	if len(told) != 1 || told[0].LogicalID != "data" || h.Result != runlog.ResultFailed || len(w.events(h.RunID, runlog.OpFail)) != 0 {
		t.Errorf("told: %+v: %s", told, w.story(h.RunID))
	}
}

// TestAPublisherOnlyRepeatsUnfinishedWork: its result is lost, and messages come late.
func TestAPublisherOnlyRepeatsUnfinishedWork(t *testing.T) {
	w := newWorld(t)
	m := w.submitApp(chain())
	m.until(m.atItem("asset.data"))
	publish := func(wave int) string {
		t.Helper()
		var status run.OperationStatus
		if err := w.call(w.engine.HandlePublisher, run.PublishInput{RunID: m.runID, Wave: wave, Epoch: m.wave.Epoch, Op: "asset.data"}, &status); err != nil {
			return failure(err)
		}
		return status.Status
	}
	w.faults.killAt("put op asset.data SUCCEEDED", false)
	equal(t, run.ErrorUnavailable, publish(m.wave.Wave), "the result is lost, and it answers %s")
	w.faults.revive()
	began := w.op(m.runID, "asset.data")
	w.clk.Advance(time.Minute)
	for i, want := range []int{2, 2, 2} {
		if got := publish(m.wave.Wave); got != string(runlog.OpSucceeded) || w.published["data"] != want {
			t.Errorf("call %d answers %s, published %d times", i+2, got, w.published["data"])
		}
	}
	op, err := w.log.Op(t.Context(), m.runID, "asset.data")
	if err != nil || !op.StartedAt.Equal(began.StartedAt) || !op.FinishedAt.After(op.StartedAt) {
		t.Errorf("it began at %s, and is said to have begun at %s, %v", began.StartedAt, op.StartedAt, err)
	}
	m.items = m.items[1:]
	if h := w.finish(m); h.Result != runlog.ResultSucceeded || w.published["data"] != 2 {
		t.Errorf("published %d times: %s", w.published["data"], w.story(h.RunID))
	}
}

func TestAnotherAttemptAtAnAssetStartsFromTheBeginning(t *testing.T) {
	w := newWorld(t)
	w.unpublishable["data"] = &provider.Error{Kind: provider.KindUnavailable, Message: "no answer"}
	m := w.submitApp(chain())
	m.until(func() bool { return w.published["data"] == 1 })
	first := w.op(m.runID, "asset.data")
	delete(w.unpublishable, "data")
	w.finish(m)
	second, err := w.log.Op(t.Context(), m.runID, "asset.data")
	if err != nil || second.Attempt != 2 || !second.StartedAt.After(first.FinishedAt) {
		t.Errorf("attempt %d began at %s, %v", second.Attempt, second.StartedAt, err)
	}
}

func TestEachOutcomeOfAnAssetIsReportedByName(t *testing.T) {
	for _, c := range []struct {
		name    string
		outcome asset.Outcome
		err     error
		told    runlog.EventType
		message string
	}{
		{"it is published", asset.Outcome{Status: asset.Published}, nil, runlog.AssetPublished, ""},
		{"it is there", asset.Outcome{Status: asset.Present}, nil, runlog.AssetPublished, "already there"},
		{"it is left out", asset.Outcome{Status: asset.Skipped, Reason: "there is no Docker"}, nil, runlog.AssetSkipped, "there is no Docker"},
		{"it has a warning", asset.Outcome{Status: asset.Published, Reason: "it is empty"}, nil, runlog.AssetPublished, "it is empty"},
		{"it fails", asset.Outcome{}, errors.New("the bucket is closed"), runlog.AssetFailed, ""},
	} {
		w := newWorld(t)
		w.outcome = &c.outcome
		if c.err != nil {
			w.unpublishable["code"] = c.err
		}
		m := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{{name: "One", template: before(), assets: []string{"code"}}}})
		w.finish(m)
		for _, word := range []runlog.EventType{runlog.AssetPublished, runlog.AssetSkipped, runlog.AssetFailed} {
			told := w.events(m.runID, word)
			if right := word == c.told; right != (len(told) == 1) || right && (told[0].LogicalID != "code" || told[0].Message != c.message) {
				t.Errorf("%s: of %s is told %+v", c.name, word, told)
			}
		}
	}
}

func TestTheNumberOfConcurrentStacksIsLimited(t *testing.T) {
	w, a := newWorld(t), app{command: runlog.CommandDeploy, options: request.Options{Stacks: 2}}
	for _, name := range []string{"A", "B", "C", "D"} {
		a.stacks = append(a.stacks, appStack{name: name, template: one(name, topic(object{}))})
	}
	m, most := w.submitApp(a), 0
	for w.stepAll() {
		most = max(most, len(w.running())-1)
	}
	w.succeeded(w.header(m.runID), lives(4))
	equal(t, 2, most, "%d at once")
}

func TestAssetsArePublishedWithoutTheirStacks(t *testing.T) {
	w, a := newWorld(t), chain()
	a.options.AssetsOnly = true
	w.succeeded(w.finish(w.submitApp(a)), unbegun)
	same(w, "published", map[string]int{"code": 1, "data": 1}, w.published)
}

// TestAWaitForAnotherProcessUsesRealTime: an instant clock does not speed that one up.
func TestAWaitForAnotherProcessUsesRealTime(t *testing.T) {
	w := newWorld(t)
	a := w.withOwnExecution(row())
	began := w.clk.Now()
	outside := clocktest.NewFake(began)
	w.engine.Outside, outside.AutoAdvance = outside, true
	w.lock("App", `{"owner":"them"}`)
	w.submitDeploy(row(), func(o *request.Options) { o.WaitForLock = 60 }).step()
	equal(t, time.Second/3, outside.Now().Sub(began), "for a lock: %s")

	w.engine.Clock, began = clock.Scaled{}, outside.Now()
	m := w.submitApp(a)
	m.until(func() bool { return len(m.steps) == 1+43 }) // a wave that starts the stack, and waits
	equal(t, 500*time.Millisecond, outside.Now().Sub(began), "for a stack, from the 42nd look on: %s")
}

func TestAChangeOfOnlyTheStateIsReported(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", showing("x")))
	h := w.succeeded(w.deploy(one("A", with(showing("x"), object{"DeletionPolicy": "Retain"}))), calls("create A"))
	equal(t, 1, len(w.events(h.RunID, runlog.OpDone)), "%d events")
}
