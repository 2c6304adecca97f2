package run_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// foreign is a member that cdkd writes and Slipway does not, with the first version that has it.
type foreign struct {
	name  string
	since int
	value string
	// outlives: it does not describe the values, and stays through an update.
	outlives bool
}

// ofResource are the members of a resource's record, ofStack those of the stack's own.
var (
	ofResource = []foreign{
		{name: "constructPath", since: 8, value: `"App/R"`, outlives: true},
		{name: "attributesReadAfterApply", since: 8, value: `"5d41402a"`},
		{name: "secretNamedAttributes", since: 8, value: `["Token"]`},
		{name: "acceptedCreateOnlyDrops", since: 8, value: `["Mode"]`},
		{name: "maskedPropertyFingerprints", since: 8, value: `{"Secret":"aa"}`},
		{name: "maskedPropertyInputFingerprints", since: 8, value: `{"Secret":"bb"}`},
		{name: "maskedPropertyReferenceFingerprints", since: 8, value: `{"Secret":"cc"}`},
		{name: "typedPayloadLeaves", since: 8, value: `[["Size"]]`},
		{name: "observedMaskedLeaves", since: 8, value: `[["Other"]]`},
		{name: "noEchoExactEchoLeaves", since: 8, value: `[["Secret"]]`},
		{name: "observedBaselineRefused", since: 10, value: `true`},
		{name: "observedBaselineRefusalReason", since: 10, value: `"incomplete-resolution"`},
		{name: "referenceProvenance", since: 12, value: `{"{{resolve:ssm:a}}":{"region":"eu-west-1","versions":["3"]}}`},
		{name: "noEchoValueMacs", since: 17, value: `{"Secret":{"P":"kms-hmac-sha256:arn:aa"}}`},
		{name: "unsettledItems", since: 15, value: `{"Items":["a"]}`},
	}
	ofStack = []foreign{
		{name: "skippedOutputs", since: 8, value: `{"Lost":"dd"}`},
		{name: "conditionVerdicts", since: 8, value: `{"C":{"verdict":true,"fingerprint":"ee"}}`},
		{name: "nestedSsmNamesChecked", since: 8, value: `true`},
		{name: "outputReferenceProvenance", since: 12, value: `{"Id":{}}`},
		{name: "somethingOfTomorrow", since: 8, value: `{"a":[1,2.50]}`, outlives: true},
	}
)

// bodyOf is the stored record of App as text by member.
func bodyOf(w *world) (record map[string]json.RawMessage, members map[string]map[string]json.RawMessage) {
	w.Helper()
	raw := w.objects.Bodies("")[w.states.StateKey("App", region)]
	if err := json.Unmarshal([]byte(raw), &record); err != nil {
		w.Fatal(err)
	}
	if err := json.Unmarshal(record["resources"], &members); err != nil {
		w.Fatal(err)
	}
	return record, members
}

// writeForeign makes the record of App one that a cdkd of this version has written.
func writeForeign(w *world, version int) {
	w.Helper()
	record, members := bodyOf(w)
	add := func(to map[string]json.RawMessage, list []foreign) {
		for _, m := range list {
			if version >= m.since {
				to[m.name] = json.RawMessage(m.value)
			}
		}
	}
	for _, r := range members {
		add(r, ofResource)
		if version >= 18 {
			r["referenceProvenance"] = json.RawMessage(`{"{{resolve:ssm:a}}":{"region":"eu-west-1","versions":["3"],"versionsSent":true}}`)
		}
	}
	if version >= 14 {
		members["Half"]["unsettledProperties"] = json.RawMessage(`["DisplayName"]`)
	}
	add(record, ofStack)
	record["version"] = fmt.Append(nil, version)
	record["resources"] = encoded(members)
	w.put(w.states.StateKey("App", region), record)
}

// left are the foreign members that an object still has, and those that should have outlived the change.
func left(in map[string]json.RawMessage, list []foreign, version int) (have, want []string) {
	for _, m := range list {
		if _, there := in[m.name]; there {
			have = append(have, m.name)
		}
		if m.outlives && version >= m.since {
			want = append(want, m.name)
		}
	}
	return have, want
}

func formatApp(version string, replaced, failing bool) object {
	r := object{
		"Same": topic(object{"DisplayName": "same"}), "Half": topic(object{"DisplayName": "half"}),
		"Updated": topic(object{"DisplayName": version}), "Replaced": topic(object{}),
		"Kept": with(queue(object{}), object{"DeletionPolicy": "Retain"}),
	}
	if replaced {
		r["Replaced"] = topic(object{"FifoTopic": true})
	}
	if failing {
		r["Bad"] = with(topic(object{}), object{"DependsOn": []any{"Updated", "Replaced"}})
	}
	return object{"Resources": r, "Outputs": object{"Id": object{"Value": ref("Same"), "Export": object{"Name": "the-id"}}, "Plain": object{"Value": version}}}
}

// TestEveryFormatGoesThroughTheLifeOfAStack takes a record of each version through deploys, a rollback and the destroy. It is
// written back in the version that it came in; what says who the stack is stays, and what described values goes with them.
func TestEveryFormatGoesThroughTheLifeOfAStack(t *testing.T) {
	const newestWithoutHold = 18 // TestOnlyADestroyDeletesAHeldCredential has the version after it.
	for version := 8; version <= newestWithoutHold; version++ {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			w := newWorld(t)
			w.engine.StateFormat = min(version, state.DefaultVersion)
			w.deploy(formatApp("one", false, false))
			writeForeign(w, version)
			was, members := bodyOf(w)
			written := func(want int) {
				t.Helper()
				equal(t, want, w.record("App").Version, "the record is written in version %d")
			}

			// Nothing changes but what nobody knows the value of.
			w.cloud.forget()
			w.deploy(formatApp("one", false, false))
			steps := []string{}
			if version >= 14 {
				steps = []string{"update Half"}
			}
			same(w, "the deploy without changes", steps, append([]string{}, stepsOf(w)...))
			now, nowMembers := bodyOf(w)
			for id, m := range nowMembers {
				if id != "Half" && !maps.EqualFunc(m, members[id], sameJSON) {
					t.Errorf("%s was changed: %s", id, cmp.Diff(members[id], m))
				}
			}
			if _, there := nowMembers["Half"]["unsettledProperties"]; there {
				t.Error("Half is still unsettled")
			}
			written(version)
			same := func(names ...string) {
				t.Helper()
				for _, name := range names {
					if !sameJSON(was[name], now[name]) {
						t.Errorf("%s was %s and is %s", name, was[name], now[name])
					}
				}
			}
			same("stackInstanceId", "stackIdFromInstance", "exportNames", "somethingOfTomorrow", "outputs")

			// An update, a replacement and other outputs, first taken back and then for good.
			w.failed(w.deploy(formatApp("two", true, true)))
			written(version)
			if now, _ = bodyOf(w); !sameJSON(now["outputs"], was["outputs"]) {
				t.Errorf("outputs after the rollback: %s", now["outputs"])
			}
			same("stackInstanceId", "stackIdFromInstance", "exportNames", "somethingOfTomorrow")
			w.deploy(formatApp("two", true, false))
			now, nowMembers = bodyOf(w)
			same("stackInstanceId", "stackIdFromInstance", "exportNames", "somethingOfTomorrow")
			if have, want := left(now, ofStack, version); !slices.Equal(have, want) {
				t.Errorf("of the stack's members there are %v, want %v", have, want)
			}
			if have, want := left(nowMembers["Updated"], ofResource, version); !slices.Equal(have, want) {
				t.Errorf("after an update there are %v, want %v", have, want)
			}
			if have, _ := left(nowMembers["Replaced"], ofResource, version); len(have) > 0 {
				t.Errorf("after a replacement there are %v", have)
			}
			generation := w.record("App").Resources["Replaced"].NameGeneration
			if state.HasInstance(version) != (generation == 2) {
				t.Errorf("the replacement after one that was taken back has generation %d", generation)
			}
			written(version) // Same still has members of the two newest

			w.putRaw(strings.Replace(w.states.StateKey("App", region), "state.json", "create-tokens.json", 1), `{"ledgerVersion":1}`)
			w.putRaw("_cdkd-registry/"+region+"/App.json", `{"prefix":"cdkd"}`)
			w.strays = true // Kept is retained
			w.succeeded(w.destroy())
			var remain []string
			for key := range w.objects.Bodies("") {
				if strings.Contains(key, "/App/") && !strings.Contains(key, "/deployments/") || strings.HasPrefix(key, "_cdkd") {
					remain = append(remain, key[strings.LastIndexByte(key, '/')+1:])
				}
			}
			var want []string
			if state.HasInstance(version) {
				want = []string{"retained.json"}
			}
			if !slices.Equal(remain, want) {
				t.Errorf("after the destroy there are %v, want %v", remain, want)
			}
		})
	}
}

func sameJSON(a, b json.RawMessage) bool {
	var x, y any
	return len(a) == len(b) && len(a) == 0 || json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && cmp.Equal(x, y)
}
