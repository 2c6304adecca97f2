package run_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func one(id string, r object) object { return resources(object{id: r}) }

func TestATransientErrorIsRetriedWithAnotherToken(t *testing.T) {
	for _, kind := range []provider.Kind{provider.KindThrottled, provider.KindUnavailable, provider.KindConflict, provider.KindRecentlyDeleted} {
		t.Run(string(kind), func(t *testing.T) {
			w := newWorld(t)
			w.cloud.script("create A", script{fails: failsUntil(4, kind)})
			began := w.clk.Now()
			m := w.submitDeploy(one("A", topic(object{})))
			w.succeeded(w.finish(m), did(counts{Created: 1}))
			calls := w.cloud.steps("create A")
			tokens := map[string]bool{}
			for i, c := range calls {
				tokens[c.token] = true
				if c.attempt != i+1 {
					t.Errorf("call %d is attempt %d", i+1, c.attempt)
				}
			}
			if len(calls) != 4 || len(tokens) != 4 {
				t.Errorf("%d calls under %d tokens, want 4 of each", len(calls), len(tokens))
			}
			if took := w.clk.Now().Sub(began); took < 3*time.Second || took > 40*time.Second {
				t.Errorf("three pauses took %s", took)
			}
			equal(t, 3, len(w.events(m.runID, runlog.OpRetry)), "%d events tell of another attempt")
		})
	}
}

func TestAPermanentErrorIsNotRetried(t *testing.T) {
	for _, kind := range []provider.Kind{
		provider.KindFailed, provider.KindInvalid, provider.KindAccessDenied, provider.KindAlreadyExists, provider.KindNotFound,
		provider.KindImmutable, provider.KindUnsupported, provider.KindTimeout, provider.KindTokenConflict, provider.KindDependencyViolation,
	} {
		w := newWorld(t, kind)
		w.cloud.script("create A", script{fails: fails(kind)})
		w.failed(w.deploy(one("A", topic(object{}))), because("A", ""), calls("create A"))
	}
}

func TestEachKindOfErrorIsRetriedForItsOwnTime(t *testing.T) {
	for kind, want := range map[provider.Kind]time.Duration{
		provider.KindUnavailable: 3 * time.Minute, provider.KindConflict: 8 * time.Minute, provider.KindRecentlyDeleted: 5 * time.Minute,
		provider.KindPropagation: 30 * time.Second,
	} {
		w := newWorld(t, kind)
		w.cloud.script("create A", script{fails: fails(kind)})
		began := w.clk.Now()
		w.failed(w.deploy(one("A", topic(object{}))))
		if took := w.clk.Now().Sub(began); took < want*2/3 || took > want*3/2 {
			t.Errorf("%s is retried for %s, want about %s", kind, took, want)
		}
	}
}

func TestThrottlingOnlyDelaysAnOperation(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: failsUntil(130, provider.KindThrottled)})
	w.succeeded(w.deploy(one("A", topic(object{}))))
}

func TestAThrottledRequestIsRepeatedUntilTheRunIsCancelled(t *testing.T) {
	for cancelled, want := range map[bool]runlog.Result{false: runlog.ResultSucceeded, true: runlog.ResultFailed} {
		w := newWorld(t, cancelled)
		m := w.submitDeploy(one("A", topic(object{})))
		rejected := 0
		w.cloud.around = func(ctx context.Context, _ string, _ provider.Request, do try) (provider.Progress, error) {
			if rejected++; rejected > 50 {
				return do()
			}
			if cancelled && rejected == 30 {
				must(w.objects.Put(ctx, runstore.CancelKey(m.runID), []byte(`{}`), objectstore.Condition{}))(w)
			}
			return provider.Progress{}, &provider.Error{Kind: provider.KindThrottled, Code: "TooManyRequestsException", Undecided: true}
		}
		if h := w.finish(m); h.Result != want || (rejected > 50) == cancelled {
			t.Errorf("cancelled %t: got %s after %d requests, want %s", cancelled, h.Result, rejected, want)
		}
	}
}

func TestTheServiceSaysHowLongToWait(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: func(attempt int) *provider.Error {
		if attempt > 1 {
			return nil
		}
		return &provider.Error{Kind: provider.KindThrottled, RetryAfter: time.Minute}
	}})
	began := w.clk.Now()
	w.deploy(one("A", topic(object{})))
	if took := w.clk.Now().Sub(began); took < time.Minute {
		t.Errorf("it was tried again after %s, the service asked for a minute", took)
	}
}

func TestADeletionWaitsUntilNothingUsesTheResource(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", topic(object{})))
	w.cloud.script("delete A", script{fails: failsUntil(7, provider.KindDependencyViolation)})
	began := w.clk.Now()
	w.succeeded(w.destroy(), lives(0))
	if took := w.clk.Now().Sub(began); took < 2*time.Minute {
		t.Errorf("six refusals took %s only", took)
	}
}

func TestSlowWorkIsFollowedAcrossWaves(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Slow", script{takes: 42 * time.Minute})
	m := w.submitDeploy(one("Slow", topic(object{})))
	h := w.succeeded(w.finish(m))
	equal(t, 1, len(w.cloud.steps("create Slow")), "it was begun %d times")
	if h.Waves < 8 || h.Waves > 12 {
		t.Errorf("42 minutes took %d waves of five minutes", h.Waves)
	}
	for _, current := range m.steps {
		if current.Kind == step.Wave && current.Slice != 300 {
			t.Errorf("nothing but this can be done, and a wave lasts %d seconds", current.Slice)
		}
	}
}

func TestSlowWorkHoldsUpNothingElse(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Slow", script{takes: 10 * time.Minute})
	ended := map[string]time.Time{}
	for _, id := range []string{"B", "C", "D"} {
		w.cloud.script("create "+id, script{takes: 20 * time.Second, before: func() { ended[id] = w.clk.Now() }})
	}
	began := w.clk.Now()
	m := w.submitDeploy(resources(object{
		"Slow": topic(object{}), "A": topic(object{}),
		"B": queue(object{"KmsMasterKeyId": ref("A")}), "C": queue(object{"KmsMasterKeyId": ref("B")}), "D": queue(object{"KmsMasterKeyId": ref("C")}),
		"Last": queue(object{"KmsMasterKeyId": ref("Slow")}),
	}))
	h := w.succeeded(w.finish(m))
	// Slow and B are in one wave: each look at one of them takes the machine of this test the time of both.
	if at := ended["D"].Sub(began); at > 2*time.Minute {
		t.Errorf("the last of a chain of three began after %s", at)
	}
	if took := w.clk.Now().Sub(began); took > 12*time.Minute {
		t.Errorf("10 minutes of work took %s", took)
	}
	if h.Waves > 80 {
		t.Errorf("it took %d waves", h.Waves)
	}
}

func TestAFullWaveEndsLongBeforeTheLock(t *testing.T) {
	w := newWorld(t)
	all := object{}
	for i := range 200 {
		all["T"+strings.Repeat("x", i%10)+string(rune('a'+i/10))] = topic(object{})
	}
	m := w.submitDeploy(resources(all))
	m.until(func() bool { return len(m.items) > 0 })
	if turns := 5; len(m.items) != 200 || m.wave.Slice*turns > 600 {
		t.Errorf("%d items, 40 at a time, for %d seconds each", len(m.items), m.wave.Slice)
	}
}

func TestALongRunContinuesInSuccessors(t *testing.T) {
	w := newWorld(t)
	w.engine.History = 100
	all := object{name(0): topic(object{})}
	for i := 1; i < 15; i++ {
		all[name(i)] = queue(object{"KmsMasterKeyId": ref(name(i - 1))})
	}
	m := w.submitDeploy(resources(all))
	m.twice = true
	w.succeeded(w.finish(m), did(counts{Created: 15}))
	continued := map[string]bool{}
	for _, current := range m.steps {
		if current.Kind == step.Continue {
			continued[current.Successor] = true
			if len(current.Successor) > 80 || current.Decision == 0 {
				t.Errorf("it goes on in %q at decision %d", current.Successor, current.Decision)
			}
		}
	}
	if len(continued) < 3 {
		t.Errorf("it had %d successors", len(continued))
	}
	eachOnce(w)
}

func TestAWaveThatIsTooMuchForTheBudgetIsDoneAllTheSame(t *testing.T) {
	w := newWorld(t)
	w.engine.History = 30
	all := object{}
	for i := range 6 {
		all[name(i)] = topic(object{})
	}
	m := w.submitDeploy(resources(all))
	w.succeeded(w.finish(m))
	if len(m.steps) > 10 {
		t.Errorf("it took %d steps", len(m.steps))
	}
}

func name(i int) string { return "R" + string(rune('0'+i/10)) + string(rune('0'+i%10)) }

func TestAnOperationWhoseFunctionNeverRunsIsGivenUp(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(resources(object{"A": topic(object{}), "B": topic(object{})}))
	sent := 0
	m.onItem = func(it step.Item) bool {
		if it.Op == "B" {
			sent++
		}
		return it.Op == "B"
	}
	w.failed(w.finish(m), because("B", "NotInvoked"))
	equal(t, 5, sent, "it was sent %d times")
}

func TestAnOperationWhoseFunctionDiesEveryTimeIsGivenUp(t *testing.T) {
	w := newWorld(t)
	m := w.submitDeploy(resources(object{"A": topic(object{}), "B": topic(object{})}))
	died := 0
	w.strays = true // nobody has heard what B is called
	m.onItem = func(it step.Item) bool {
		if it.Op == "B" { // it records its intent, and its process dies before the result
			died++
			m.diesIn("B", runlog.OpSucceeded)
		}
		return it.Op == "B"
	}
	w.failed(w.finish(m), because("B", "Abandoned"))
	equal(t, 5, died, "%d processes have died")
	equal(t, 1, w.cloud.effects()["create B"], "B was created under %d tokens")
}

func TestAFunctionThatDiesOnceIsFollowedByAnother(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create B", script{takes: time.Minute})
	m := w.submitDeploy(resources(object{"B": topic(object{})}))
	died := false
	m.onItem = func(it step.Item) bool {
		if died {
			return false
		}
		died = true
		w.faults.killAt("put op B RUNNING", true)
		_, _ = m.provision(w.process("doomed"), "B")
		w.faults.revive()
		return true
	}
	w.succeeded(w.finish(m))
	equal(t, 1, len(w.cloud.steps("create B")), "it was begun %d times")
}
