package run_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// association is a resource whose two halves can't stand side by side: its replacement deletes first.
func association(subnet string) object {
	return object{"Type": "AWS::EC2::SubnetRouteTableAssociation", "Properties": object{"SubnetId": subnet, "RouteTableId": "rtb-1"}}
}

func stepsOf(w *world) []string {
	var out []string
	for _, c := range w.cloud.calls {
		out = append(out, c.step)
	}
	return out
}

func TestAReplacementCleansUpOnceEverythingHasMoved(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	w.cloud.forget()
	w.cloud.script("update Reader", script{takes: 1})
	w.succeeded(w.deploy(after()), did(counts{Created: 1, Updated: 2, Replaced: 1, Deleted: 1, Unchanged: 1}))
	at := map[string]int{}
	for i, step := range stepsOf(w) {
		at[step] = i
	}
	for _, forward := range []string{"create Replaced", "update Reader", "update Changed", "create New"} {
		for _, cleanup := range []string{"delete Replaced", "delete Gone"} {
			if at[forward] > at[cleanup] {
				t.Errorf("%s comes before %s", cleanup, forward)
			}
		}
	}
	if at["create Replaced"] > at["update Reader"] {
		t.Error("Reader is updated before the new half of Replaced is there")
	}
	equal(t, w.record("App").Resources["Replaced"].PhysicalID, w.record("App").Resources["Reader"].Properties["KmsMasterKeyId"], "Reader reads %v")
}

func TestTheNextRunRetriesAFailedCleanup(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	w.cloud.script("delete Replaced", script{fails: fails(provider.KindAccessDenied)})
	w.partial(w.deploy(after()), awaits(1))
	w.cloud.script("delete Replaced", script{})
	w.succeeded(w.deploy(after()), awaits(0))
}

func TestAnOldResourceIsRetainedWhereThePolicySaysSo(t *testing.T) {
	w := newWorld(t)
	retain := func(fifo bool) object {
		r := topic(object{"FifoTopic": fifo})
		r["UpdateReplacePolicy"] = "Retain"
		return one("A", r)
	}
	w.strays = true
	w.deploy(retain(false))
	w.succeeded(w.deploy(retain(true)), lives(2), awaits(0))
}

func TestDeleteFirst(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", association("subnet-1")))
	w.cloud.forget()
	w.succeeded(w.deploy(one("A", association("subnet-2"))), did(counts{Replaced: 1}), calls("delete A", "create A"))
}

// TestDeleteFirstSurvivesACrashBetweenTheDeleteAndTheCreate: at every store call of the deploy.
func TestDeleteFirstSurvivesACrashBetweenTheDeleteAndTheCreate(t *testing.T) {
	start := func() (*world, *machine) {
		w := newWorld(t)
		w.deploy(one("A", association("subnet-1")))
		w.cloud.forget()
		*w.faults = faults{}
		return w, w.submitDeploy(one("A", association("subnet-2")))
	}
	w, m := start()
	w.finish(m)
	for k, name := range w.faults.names {
		if most(k, name) || !testing.Short() && !sample.Has(t, k, len(w.faults.names)) {
			continue
		}
		for _, after := range []bool{false, true} {
			w, m := start()
			w.faults.breaks, w.faults.after, w.faults.dies = k+1, after, true
			w.finish(m)
			if d := cmp.Diff(map[string]int{"delete A": 1, "create A": 1}, w.cloud.effects()); d != "" || w.header(m.runID).Result != runlog.ResultSucceeded {
				t.Fatalf("call %d, %s, after %v: %s\n%s", k+1, name, after, d, w.story(m.runID))
			}
			w, m = start()
			w.faults.breaks, w.faults.after, w.faults.dies = k+1, after, true
			m.runIntoFault()
			w.deadHolders["process-1"] = true
			w.settle(w.process("janitor"), m.runID)
			if h := w.deploy(one("A", association("subnet-2"))); h.Result != runlog.ResultSucceeded || len(w.cloud.exists()) != 1 {
				t.Fatalf("after call %d, %s, after %v: %s %v", k+1, name, after, h.Result, w.cloud.exists())
			}
		}
	}
}

// TestDeleteFirstCreatesNothingBeforeTheDeletionIsRecorded: the journal is away when the old half is gone.
func TestDeleteFirstCreatesNothingBeforeTheDeletionIsRecorded(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", association("one")))
	w.cloud.forget()
	once := false
	w.cloud.script("delete A", script{before: func() {
		if !once {
			once, w.faults.on, w.faults.dies = true, "put op A", false
		}
	}})
	w.succeeded(w.deploy(one("A", association("two"))), calls("delete A", "delete A", "create A"))
}

func TestDeleteFirstContinuesWhereItWasAfterAFailure(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", association("subnet-1")))
	w.cloud.forget()
	w.cloud.script("create A", script{fails: failsUntil(3, provider.KindThrottled)})
	h := w.deploy(one("A", association("subnet-2")))
	if h.Result != runlog.ResultSucceeded || len(w.header(h.RunID).Diagnostics) > 0 {
		t.Fatalf("the result is %s, want success without diagnostics: %s", h.Result, w.story(h.RunID))
	}
	same(w, "calls by token", map[string]int{"delete A": 1, "create A": 3}, w.cloud.effects())
}

// TestTheJournalKnowsWhatWasDeletedFirst, also where it took two attempts to create the new half.
func TestTheJournalKnowsWhatWasDeletedFirst(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", association("subnet-1")))
	w.cloud.script("create A", script{fails: failsUntil(2, provider.KindThrottled)})
	w.deploy(resources(object{"A": association("subnet-2"), "Bad": with(topic(object{}), object{"DependsOn": "A"})}), noRollback)
	j := w.journal()
	if j == nil || len(j.Segments) != 1 || len(j.Segments[0].Operations) != 1 {
		t.Fatalf("journal %+v", j)
	}
	if was := j.Segments[0].Operations[0].PreviousState; was == nil || was.Properties["SubnetId"] != "subnet-1" {
		t.Errorf("what was before: %+v", was)
	}
}

// TestALeftoverThatTheStateHoldsIsNotDeleted: a crash between sidecar and record leaves the two at odds.
func TestALeftoverThatTheStateHoldsIsNotDeleted(t *testing.T) {
	w := newWorld(t)
	w.deploy(before())
	w.editSidecar(func(c *state.Sidecar) {
		c.Cleanup = []state.OldHalf{{LogicalID: "Replaced", Resource: w.record("App").Resources["Replaced"]}}
	})
	live := w.cloud.exists()
	w.succeeded(w.deploy(before()), did(counts{Unchanged: 5}))
	same(w, "what exists", live, w.cloud.exists())
}

func TestDeleteFirstThatFailsInTheMiddle(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", association("subnet-1")))
	w.cloud.script("create A", script{fails: fails(provider.KindAccessDenied)})
	w.failed(w.deploy(one("A", association("subnet-2"))), lives(0), recorded())
	w.cloud.script("create A", script{})
	w.succeeded(w.deploy(one("A", association("subnet-2"))))
}

func TestAServiceThatReturnsTheOldResource(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{})))
	id := w.record("App").Resources["A"].PhysicalID
	w.cloud.script("create A", script{id: id})
	w.failed(w.deploy(one("A", topic(object{"FifoTopic": true}))), because("", "SameResource"))
	same(w, "what exists", []string{id}, w.cloud.exists())
}

func TestAFailedCreationIsRemoved(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: fails(provider.KindFailed), remnant: true})
	w.failed(w.deploy(one("A", topic(object{}))), lives(0))
}

// TestARemnantIsRemovedSlowlyToo, as long as the step may stay.
func TestARemnantIsRemovedSlowlyToo(t *testing.T) {
	for takes, left := range map[time.Duration]int{10 * time.Second: 0, time.Hour: 1} {
		w := newWorld(t)
		w.cloud.script("create A", script{fails: fails(provider.KindInvalid), remnant: true})
		w.cloud.script("delete A", script{takes: takes})
		w.deploy(one("A", topic(object{})), noRollback)
		if got := w.pending("App"); len(got) != left {
			t.Errorf("a deletion that takes %s leaves %v", takes, got)
		}
		if polls := w.cloud.steps("poll A"); len(polls) == 0 {
			t.Errorf("a deletion that takes %s is not followed", takes)
		}
	}
}

func TestTheRemnantOfAFailedCreateIsRecorded(t *testing.T) {
	for _, stubborn := range []script{
		{fails: fails(provider.KindAccessDenied)}, {skip: "it can't be addressed"}, {takes: 1e15},
	} {
		w := newWorld(t)
		w.cloud.script("create A", script{fails: fails(provider.KindFailed), remnant: true})
		w.cloud.script("delete A", stubborn)
		both := resources(object{"A": topic(object{"DisplayName": "x"}), "B": topic(object{})})
		w.failed(w.deploy(both, noRollback), awaits(1), warns("A", "still exists"))
		// The next run has what it needs to remove it: route, properties, and not the id of the new one.
		w.cloud.script("create A", script{})
		w.cloud.script("delete A", script{})
		w.cloud.forget()
		w.succeeded(w.deploy(both), awaits(0), lives(2))
		if deletes := w.cloud.steps("delete A"); len(deletes) != 1 || deletes[0].previous["DisplayName"] != "x" {
			t.Errorf("deletes %+v", deletes)
		}
	}
}

func TestAFailedUpdateOrDeletionRemovesNothing(t *testing.T) {
	for _, step := range []string{"update A", "delete A"} {
		w := newWorld(t, step)
		w.deploy(one("A", topic(object{"DisplayName": "one"})))
		id := w.record("App").Resources["A"].PhysicalID
		w.cloud.script(step, script{fails: func(int) *provider.Error {
			return &provider.Error{Kind: provider.KindFailed, PhysicalID: id} // as a cancelled request names what it was about
		}})
		if step == "update A" {
			w.deploy(one("A", topic(object{"DisplayName": "two"})))
		} else {
			w.destroy()
		}
		same(w, "what exists", []string{id}, w.cloud.exists())
	}
}

func custom(v string) object {
	return one("C", object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": "arn:aws:lambda:eu-west-1:1:function:f", "V": v}})
}

func TestAnUpdateThatLeadsToAnotherResource(t *testing.T) {
	w := newWorld(t)
	w.deploy(custom("1"))
	w.succeeded(w.deploy(custom("same id")), calls("create C", "update C"))
	w.cloud.script("update C", script{id: "C-replaced"})
	w.succeeded(w.deploy(custom("2")))
	same(w, "what exists", []string{"C-replaced"}, w.cloud.exists())
}

func TestAnUpdateThatLeadsToAnotherResourceBesideALeftover(t *testing.T) {
	w := newWorld(t)
	w.deploy(custom("1"))
	w.cloud.script("update C", script{id: "C-second"})
	w.cloud.script("delete C", script{fails: fails(provider.KindFailed)})
	w.deploy(custom("2"))
	w.cloud.script("update C", script{id: "C-third"})
	w.cloud.script("delete C", script{})
	w.deploy(custom("3"))
	same(w, "both old halves are removed by the deploy that leaves the second", []string{"C-third"}, w.cloud.exists())
}

func TestASkippedDeletionKeepsTheState(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"A": topic(object{}), "B": topic(object{})}))
	w.cloud.script("delete B", script{skip: "it can't be addressed"})
	w.partial(w.destroy(), did(counts{Deleted: 1, Skipped: 1}), recorded("B"))
}
