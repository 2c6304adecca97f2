package run_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// chainWorld is a world in which one process chooses and executes the waves, so that provisioners follow chains.
func chainWorld(t testing.TB, title ...any) *world {
	w := newWorld(t, title...)
	w.engine.Together = true
	return w
}

// chained is a template of four resources of which each reads the one before it, in every way that a link can.
func chained() object {
	return object{
		"Parameters": object{"Stage": object{"Type": "String", "Default": "prod"}},
		"Mappings":   object{"Sizes": object{"prod": object{"Delay": 7}}},
		"Conditions": object{"Live": object{"Fn::Equals": []any{ref("Stage"), "prod"}}},
		"Resources": object{
			"A": showing("first"),
			"B": showing(object{"Fn::Sub": "${Stage} ${AWS::Region} ${A} ${A.TopicArn}"}),
			"C": queue(object{
				"DelaySeconds":   object{"Fn::FindInMap": []any{"Sizes", ref("Stage"), "Delay"}},
				"KmsMasterKeyId": object{"Fn::If": []any{"Live", object{"Fn::Select": []any{0, object{"Fn::Split": []any{"-", ref("B")}}}}, ref("AWS::NoValue")}},
			}),
			"D": showing(object{"Fn::Join": []any{"/", []any{ref("A"), ref("C")}}}),
		},
	}
}

func TestAChainNeedsOneWaveAndSendsWhatWavesWouldSend(t *testing.T) {
	sent := map[bool]map[string]provider.Request{}
	left := map[bool]map[string]string{}
	for links, waves := range map[bool]int{false: 4, true: 1} {
		w := chainWorld(t, "links ", links)
		w.engine.Together = links // Without it, as in an instant sandbox, waves have no chains.
		sent[links] = w.requests()
		a := only(chained())
		a.stacks[0].tags = map[string]string{"team": "web"}
		for _, a := range []app{a, {command: runlog.CommandDestroy, stacks: []appStack{{name: "App"}}}} {
			m := w.submitApp(a)
			equal(w, waves, w.children(w.succeeded(w.finish(m)).RunID)["App"].Waves, "the "+string(a.command)+" took %d waves")
			if a.command == runlog.CommandDeploy {
				left[links] = leftIn(w)
			}
		}
		for step, req := range sent[links] {
			req.Release = nil
			sent[links][step] = req
		}
	}
	same(t, "the requests", sent[false], sent[true])
	same(t, "the state", left[false], left[true])
}

func TestAChainLeavesToThePlannerWhatALinkCannotDo(t *testing.T) {
	for name, b := range map[string]object{
		"a secret":          showing(object{"Fn::Sub": "${A} ${Password}"}),
		"ordered keys":      showing(object{"Fn::ToJsonString": object{"z": ref("A"), "a": "1"}}),
		"a custom resource": {"Type": "Custom::Thing", "Properties": object{"ServiceToken": ref("A")}},
	} {
		w := chainWorld(t, name)
		w.engine.Vault = w.vault()
		a := only(object{"Parameters": object{"Password": object{"Type": "String", "NoEcho": true}}, "Resources": object{"A": showing("x"), "B": b}, "Transform": "AWS::LanguageExtensions"})
		a.stacks[0].values = map[string]string{"Password": "correct horse"}
		m := w.submitApp(a)
		m.until(m.atNext)
		equal(w, 0, len(w.cloud.steps("create B")), "B was created %d times in the first wave")
		w.succeeded(w.finish(m), did(counts{Created: 2}))
	}
}

// withDependents returns a resource with so many dependents that it comes first in its wave.
func withDependents(id string) object {
	all := object{id: showing("x")}
	for i := range 4 {
		all[fmt.Sprint("Z", i)] = showing(ref(id))
	}
	return all
}

func TestAChainStopsWhenNothingNewMayBegin(t *testing.T) {
	for name, c := range map[string]struct {
		during func(w *world, m *machine)
		more   object
	}{
		"the run is cancelled":       {during: func(w *world, m *machine) { w.cancel(m.runID) }},
		"it has taken long":          {during: func(w *world, _ *machine) { w.clk.Advance(6 * time.Second) }},
		"another operation failed":   {more: withDependents("Bad")},
		"other operations are ready": {more: withDependents("Root")},
	} {
		w, template := chainWorld(t, name), chained()
		with(template["Resources"].(object), c.more)
		m := w.submitApp(only(template))
		if c.during != nil {
			w.cloud.script("create A", script{before: func() { c.during(w, m) }})
		}
		m.until(m.atNext)
		if len(w.cloud.steps("create A")) == 0 || len(w.cloud.steps("create B")) > 0 {
			w.Errorf("the chain has continued: %v", w.cloud.effects())
		}
		w.finish(m)
	}
}

func TestAFailedLinkIsRetriedOrRolledBackByThePlanner(t *testing.T) {
	w := chainWorld(t)
	w.cloud.script("create B", script{fails: func(attempt int) *provider.Error {
		if attempt == 1 {
			return &provider.Error{Kind: provider.KindThrottled, NoEffect: true}
		}
		return nil
	}})
	w.cloud.script("create C", script{takes: time.Hour})
	w.cloud.script("create D", script{fails: fails(provider.KindInvalid)})
	w.failed(w.finish(w.submitApp(only(chained()))))
	equal(t, 0, len(w.cloud.exists()), "%d resources are left")
}

func TestAChainSurvivesEveryBrokenCallAndEveryDeath(t *testing.T) {
	stage := func(t testing.TB) (*world, *machine) {
		w := chainWorld(t)
		m := w.submitApp(only(chained()))
		*w.faults = faults{}
		return w, m
	}
	clean, m := stage(t)
	clean.finish(m)
	onlyOperations := func(_ int, name string) bool {
		return !strings.Contains(name, "op ") && !strings.Contains(name, "cancel.json")
	}
	breaking(t, clean.faults.names, onlyOperations, func(t *testing.T, b breakage) {
		w, m := stage(t)
		w.faults.strike(b)
		for !w.faults.struck && !m.ended {
			m.step()
		}
		if b.dies { // the recovery derives the input of an open link, and the next deploy does the rest
			m.settle(errBroken)
			m = w.submitApp(only(chained()))
		}
		w.succeeded(w.finish(m))
		same(t, "effects", clean.cloud.effects(), w.cloud.effects())
	})
}

func TestOnAControlPlaneAFailureStopsTheChainsOfOtherProvisioners(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		template := chained()
		template["Resources"].(object)["Bad"] = showing("x")
		h.cloud.script("create A", script{takes: 100 * time.Millisecond})
		h.failed(h.execute(h.submitApp(only(template))))
		equal(h, 0, len(h.cloud.steps("create B")), "B was created %d times")
	})
}

func TestOnAControlPlaneAChainNeedsOneProvisioner(t *testing.T) {
	onControlPlane(t, func(h *hosted) {
		invocations := map[string]int{}
		h.beforeInvocations(func(call string) error {
			function, _, _ := strings.Cut(call, " ")
			invocations[function]++
			return nil
		})
		h.succeeded(h.execute(h.submitApp(only(chained()))), did(counts{Created: 4}))
		same(h, "the invocations", map[string]int{"planner": 2, "provisioner": 1}, invocations)
	})
}

func TestALockIsRenewedOnlyWhenItIsOldOrProvesSomething(t *testing.T) {
	for pause, renewals := range map[time.Duration]int{0: 0, 2 * time.Minute: 2} {
		w := newWorld(t, pause)
		w.deploy(resources(object{"A": showing("1"), "B": showing("1")}))
		w.engine.Wake = func(context.Context, string) error { return nil }
		m := w.submitDeploy(resources(object{"A": showing("2"), "B": with(showing("2"), object{"DependsOn": "A"})}))
		m.until(m.atItem("A"))
		m.onItem = func(step.Item) bool { w.clk.Advance(pause); return false }
		w.faults.names = nil
		w.succeeded(w.finish(m))
		puts := slices.DeleteFunc(w.faults.names, func(name string) bool { return name != "put "+w.states.LockKey("App", region) })
		equal(w, renewals, len(puts), "the lock was renewed %d times after the first wave")
	}
}
