package run_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// editStored changes a stack's state as another tool would.
func (w *world) editStored(stack string, edit func(*state.Record)) {
	w.Helper()
	rec := w.record(stack)
	edit(rec)
	w.putRaw(w.states.StateKey(stack, region), string(must(rec.Encode())(w)))
}

// namedLevels is App, a stack in it and one in that. Each nested stack has a topic that is named after it.
func (w *world) namedLevels() appStack {
	named := func() object { return object{"T": topic(object{"TopicName": ref("AWS::StackName")})} }
	s := appStack{name: "App"}
	middle, root := named(), object{}
	middle["Kid"], s.nested = w.nesting(resources(named()), nil, nil)
	root["Kid"], s.nested = w.nesting(resources(middle), nil, s.nested)
	s.template = resources(root)
	return s
}

func TestAnUnchangedDeployStoresTheNamesThatNestedStacksHave(t *testing.T) {
	byCdkd := func(parent string, rec *state.Record) string {
		return state.NestedNameByCdkd(parent, "Kid", state.NestedNameSuffix(rec.StackName, rec))
	}
	for tool, nameOf := range map[string]func(parent string, rec *state.Record) string{
		"0.12.0":      func(parent string, _ *state.Record) string { return parent + "-Kid" },
		"cdkd":        byCdkd,
		"an old cdkd": func(_ string, rec *state.Record) string { return rec.StackName },
	} {
		w := newWorld(t, tool)
		w.succeeded(w.deployAll(w.namedLevels()))
		w.editStored("App", func(rec *state.Record) { rec.Extensions.NestedConverted.Clear() })
		names := map[string]string{}
		parent := "App"
		for _, stack := range []string{"App~Kid", "App~Kid~Kid"} {
			w.editStored(stack, func(rec *state.Record) {
				names[stack] = nameOf(parent, rec)
				rec.SetFormer(state.Former{})
				rec.Resources["T"].Properties["TopicName"] = names[stack]
			})
			parent = names[stack]
		}

		for range 2 {
			w.succeeded(w.deployAll(w.namedLevels()), calls())
		}

		for stack, want := range names {
			if strings.Contains(want, "~") {
				want = "" // cdkd would refuse it.
			}
			same(w, "the stored name of "+stack, want, w.record(stack).Former().StackName)
		}
	}
}

func TestAFailedDeployTellsCdkdOfTheOldResource(t *testing.T) {
	w := newWorld(t)
	named := func(name string) object { return object{"R": topic(object{"TopicName": name})} }
	w.succeeded(w.deploy(resources(named("one"))))
	old := w.record("App").Resources["R"].PhysicalID
	failing := named("two")
	failing["Bad"] = with(showing("bad"), object{"DependsOn": "R"})
	w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})

	w.failed(w.deploy(resources(failing), noRollback))

	superseded := w.record("App").Superseded
	if len(superseded) != 1 {
		t.Fatalf("the state lists %d old resources", len(superseded))
	}
	same(w, "the old resource", old, superseded[0].Resource.PhysicalID)
	same(w, "its fate", "deferred", found(w.states.LoadJournal(t.Context(), "App", region))(w).Segments[0].Operations[0].OldMaySurvive)

	w.succeeded(w.deploy(resources(named("two"))), lives(1))
	same(w, "the old resources after the cleanup", nil, w.record("App").Superseded)
}

func TestALostDigestIsRecoveredFromTheLiveValue(t *testing.T) {
	template := object{
		"Parameters": object{"Word": object{"Type": "String", "NoEcho": true}},
		"Resources":  object{"R": topic(object{"TopicName": ref("Word")})},
	}
	denied := func(context.Context, provider.Request) *provider.Error {
		return &provider.Error{Kind: provider.KindAccessDenied}
	}
	afterCdkd := func(title string) *world {
		w := newWorld(t, title)
		w.engine.Vault = w.vault()
		w.succeeded(w.deployWith(template, map[string]string{"Word": "first-word"}))
		w.editStored("App", func(rec *state.Record) { rec.Outputs = map[string]any{"Theirs": "1"} })
		w.cloud.forget()
		return w
	}

	w := afterCdkd("the same value")
	w.succeeded(w.deployWith(template, map[string]string{"Word": "first-word"}), calls())
	w.cloud.unread = denied
	w.succeeded(w.deployWith(template, nil), calls())

	w = afterCdkd("another value")
	w.succeeded(w.deployWith(template, map[string]string{"Word": "second-word"}), calls("create R", "delete R"))

	w = afterCdkd("a value that can't be read")
	w.cloud.unread = denied
	w.failed(w.deployWith(template, map[string]string{"Word": "first-word"}), says("not known whether"), calls())
}

// holdKey makes the resource Key one that a rollback by cdkd has kept for its readers.
func (w *world) holdKey() {
	w.editStored("App", func(rec *state.Record) {
		rec.Version = state.NewestVersion
		held := map[string]json.RawMessage{state.HeldKey: json.RawMessage(`{"holders":[]}`), "later": json.RawMessage("1")}
		rec.Superseded = []state.Superseded{{LogicalID: "Key", Resource: rec.Resources["Key"], Extra: held}}
		delete(rec.Resources, "Key")
	})
}

func TestOnlyADestroyDeletesAHeldCredential(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(resources(object{"User": showing("x"), "Key": showing(ref("User"))})))
	w.holdKey()

	w.succeeded(w.deploy(resources(object{"User": showing("y")})), says("may still be in use"), lives(2))
	same(w, "the version", 19, w.record("App").Version)
	same(w, "an unknown field", "1", string(w.record("App").Superseded[0].Extra["later"]))

	w.cloud.forget()
	w.failed(w.deploy(resources(object{"Other": showing("y")})), says(state.HeldKey, "deletes User"), calls())
	w.succeeded(w.destroy(), calls("delete Key", "delete User"), unrecorded)
}

func TestAFieldOfCdkdThatCannotBeHonouredIsNamed(t *testing.T) {
	template := resources(object{"R": showing("x")})

	w := newWorld(t, "an unfinished rollback")
	w.succeeded(w.deploy(template))
	w.editStored("App", func(rec *state.Record) {
		rec.Superseded = []state.Superseded{{LogicalID: "R", Resource: rec.Resources["R"], Extra: map[string]json.RawMessage{state.HeldKey: []byte("{}")}}}
	})
	w.failed(w.destroy(), says(state.HeldKey), lives(1))

	w = newWorld(t, "a later version")
	w.succeeded(w.deploy(template))
	w.editStored("App", func(rec *state.Record) {
		rec.Version = state.NewestVersion + 1
		rec.Resources["R"].Extra = map[string]json.RawMessage{"pinnedFor": []byte("1"), "typedPayloadLeaves": []byte("[]")}
	})
	w.failed(w.destroy(), says("can't honour pinnedFor"), lives(1))

	w = newWorld(t, "an import after a failed deploy")
	w.cloud.script("create Bad", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deploy(resources(object{"R": showing("x"), "Bad": showing(ref("R"))}), noRollback))
	key := w.states.JournalKey("App", region)
	w.putRaw(key, strings.Replace(w.objects.Bodies("")[key], `"reason"`, `"importedResources": [{"logicalId": "R"}], "reason"`, 1))
	rollback := app{command: runlog.CommandRollback, stacks: []appStack{{name: "App"}}}
	w.failed(w.finish(w.submitApp(rollback)), says("importedResources"), lives(1))
}

func TestADeployAfterAnInterruptedDestroyOfCdkdLooksForItsResources(t *testing.T) {
	template := resources(object{"R": showing("x")})
	w := newWorld(t)
	w.succeeded(w.deploy(template))
	interrupt := func(rec *state.Record) { rec.Extensions.UnsettledDeletes = `{"since":1}` }

	w.editStored("App", interrupt)
	w.succeeded(w.deploy(template))
	same(w, "the mark stays", false, w.record("App").Extensions.UnsettledDeletes.Exists())

	w.editStored("App", interrupt)
	w.cloud.unread = func(context.Context, provider.Request) *provider.Error {
		return &provider.Error{Kind: provider.KindNotFound}
	}
	w.failed(w.deploy(template), says("destroyUnsettled", "which are gone: R"))
}

func TestAResourceTimeoutFailsTheDeployAndRollsItBack(t *testing.T) {
	within := func(limits ...string) func(*request.Options) {
		return func(o *request.Options) { o.ResourceTimeouts = limits }
	}
	w := newWorld(t)
	w.succeeded(w.deploy(resources(object{"R": showing("one")})))
	w.cloud.script("update R", script{takes: 20 * time.Minute})
	w.cloud.script("create New", script{takes: 20 * time.Minute})

	w.failed(w.deploy(resources(object{"R": showing("two")}), within("5m")), because("R", "resource timeout of 5m"))
	same(w, "the value after the rollback", any("one"), w.record("App").Resources["R"].Properties["DisplayName"])

	w.failed(w.deploy(resources(object{"R": showing("one"), "New": showing("x")}), within("5m")), because("New", "resource timeout"), lives(1))
	w.succeeded(w.deploy(resources(object{"R": showing("two")}), within("aws::sns::*=1h", "5m")))
	w.failed(w.deploy(resources(object{"R": showing("three")}), within("AWS::SNS::Topik=1h")), says("did you mean AWS::SNS::Topic"))
}
