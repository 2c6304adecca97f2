package run_test

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	enginesecrets "github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// The values of the NoEcho parameter in these tests.
const (
	firstPassword  = "marker-alpha-1111"
	secondPassword = "marker-beta-2222"
)

// vault is a run vault with a key of its own.
func (w *world) vault() *secret.Vault {
	return w.guard().Vault(&secret.Vault{Objects: w.objects, Sealer: &secret.KeyFile{Path: filepath.Join(w.TempDir(), "keys")}})
}

// secretWorld is a world with a run vault.
func secretWorld(t *testing.T) *world {
	w := newWorld(t)
	w.engine.Vault = w.vault()
	return w
}

// hidden is a template whose topic A has the value of the NoEcho parameter in a text, and whose B is another topic.
func hidden(a, b object) object {
	return object{
		"Parameters": object{
			"Password": object{"Type": "String", "NoEcho": true, "MinLength": 4},
			"Size":     object{"Type": "String", "Default": "small"},
		},
		"Resources": object{"A": topic(a), "B": topic(b)},
	}
}

// withPassword is a text that holds the NoEcho value.
func withPassword() object { return object{"Fn::Sub": "is ${Password}"} }

// deployWith deploys with values for the parameters, as a plane does: what is NoEcho goes into the vault.
func (w *world) deployWith(template object, values map[string]string, change ...func(*request.Request)) runlog.Header {
	w.Helper()
	return w.finish(w.submit(order{
		stack: "App", command: runlog.CommandDeploy, template: template, options: request.Options{ForceStatefulRecreation: true},
		change: func(r *request.Request) {
			var err error
			if r.Stacks[0].Parameters, r.Stacks[0].NoEcho, err = w.engine.SealParameters(w.Context(), r.RunID, encoded(template), values); err != nil {
				w.Fatal(err)
			}
			for _, fn := range change {
				fn(r)
			}
		},
	}))
}

func password(value string) map[string]string { return map[string]string{"Password": value} }

// concealed checks that no store has a value of the NoEcho parameter, and that the vault is empty.
func concealed(w *world) {
	w.Helper()
	check := func(what, body string) {
		for _, value := range []string{firstPassword, secondPassword} {
			if strings.Contains(body, value) {
				w.Errorf("%s holds %s", what, value)
			}
		}
	}
	for key, body := range w.objects.Bodies("") {
		check(key, body)
		if strings.Contains(key, "/vault/") {
			w.Errorf("%s is left in the vault", key)
		}
	}
	runs, err := w.log.ListRuns(w.Context(), runlog.Filter{})
	for _, h := range runs {
		ops, noOps := w.log.Ops(w.Context(), h.RunID)
		events, noEvents := w.log.Events(w.Context(), h.RunID, "")
		err = errors.Join(err, noOps, noEvents)
		check("the log of run "+h.RunID, string(encoded([]any{h, ops, events})))
	}
	if err != nil || len(runs) == 0 {
		w.Errorf("%d runs, %v", len(runs), err)
	}
}

// has checks what a live resource has at a property, and that the record does not tell it.
func (w *world) has(id, property, want string) {
	w.Helper()
	w.hasIn("App", id, property, want)
}

func (w *world) hasIn(stack, id, property, want string) {
	w.Helper()
	r := w.record(stack).Resources[id]
	if got := w.cloud.live[r.PhysicalID].Properties[property]; got != want {
		w.Errorf("%s has the %s %q, want %q", id, property, got, want)
	}
	if recorded := r.Properties[property]; recorded != secret.Mask {
		w.Errorf("the record of %s says %q", id, recorded)
	}
}

func TestANoEchoValueIsSentAndNotKept(t *testing.T) {
	w := secretWorld(t)
	template := hidden(object{"DisplayName": withPassword()}, object{"DisplayName": "b"})
	w.succeeded(w.deployWith(template, password(firstPassword)), did(counts{Created: 2}))
	w.has("A", "DisplayName", "is "+firstPassword)
	concealed(w)
	sidecar, _, err := w.states.LoadSidecar(t.Context(), "App", region)
	if err != nil || len(sidecar.Next.Masked) != 2 || sidecar.Next.Masked["A.DisplayName"] == "" || sidecar.Next.NoEcho["Password"] == "" {
		t.Errorf("the sidecar has %+v, %v", sidecar.Next, err)
	}
	for _, c := range []struct {
		name     string
		values   map[string]string
		did      counts
		password string
	}{
		{"the same value is no change", password(firstPassword), counts{Unchanged: 2}, firstPassword},
		{"another value is one", password(secondPassword), counts{Updated: 1, Unchanged: 1}, secondPassword},
		{"no value keeps the one that is there", nil, counts{Unchanged: 2}, secondPassword},
	} {
		t.Log(c.name)
		w.succeeded(w.deployWith(template, c.values), did(c.did))
		w.has("A", "DisplayName", "is "+c.password)
		concealed(w)
	}
}

func TestAKeptValueIsNotNeededWhereNothingIsWritten(t *testing.T) {
	for _, c := range []struct {
		name     string
		template object
		route    provider.Route
		needs    string // what the refusal says, "" where there is none
	}{
		{"another resource changes", hidden(object{"DisplayName": withPassword()}, object{"DisplayName": "c"}), provider.RouteSDK, ""},
		{"a policy changes", func() object {
			t := hidden(object{"DisplayName": withPassword()}, object{"DisplayName": "b"})
			t["Resources"].(object)["A"].(object)["DeletionPolicy"] = "Retain"
			return t
		}(), provider.RouteSDK, ""},
		{"another property changes, and all are sent", hidden(object{"DisplayName": withPassword(), "SignatureVersion": "2"}, object{"DisplayName": "b"}), provider.RouteSDK, "sends all properties"},
		{"another property changes, and it alone is sent", hidden(object{"DisplayName": withPassword(), "SignatureVersion": "2"}, object{"DisplayName": "b"}), provider.RouteCloudControl, ""},
		{"the text around it changes", hidden(object{"DisplayName": object{"Fn::Sub": "was ${Password}"}}, object{"DisplayName": "b"}), provider.RouteCloudControl, "a value that is derived from it has changed"},
		{"the resource is replaced", hidden(object{"DisplayName": withPassword(), "FifoTopic": true}, object{"DisplayName": "b"}), provider.RouteCloudControl, "is replaced"},
		{"another resource gets it", hidden(object{"DisplayName": withPassword()}, object{"DisplayName": withPassword()}), provider.RouteSDK, "B"},
		{"a new resource gets it", func() object {
			t := hidden(object{"DisplayName": withPassword()}, object{"DisplayName": "b"})
			t["Resources"].(object)["C"] = topic(object{"DisplayName": ref("Password")})
			return t
		}(), provider.RouteSDK, "is created"},
		{"the resource goes", func() object {
			t := hidden(object{}, object{"DisplayName": "b"})
			delete(t["Resources"].(object), "A")
			return t
		}(), provider.RouteSDK, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := secretWorld(t)
			w.deployWith(hidden(object{"DisplayName": withPassword()}, object{"DisplayName": "b"}), password(firstPassword))
			w.dropSealedValues()
			w.editUnderSidecar(func(rec *state.Record) { rec.Resources["A"].ProvisionedBy = string(c.route) })
			w.cloud.forget()
			h := w.deployWith(c.template, nil)
			if c.needs == "" {
				w.succeeded(h)
				for _, call := range w.cloud.calls {
					if text, _ := json.Marshal(call.properties); strings.Contains(string(text), firstPassword) {
						t.Errorf("%s is sent %s", call.step, text)
					}
				}
			} else {
				w.failed(h, says("Password", c.needs), calls())
			}
			concealed(w)
			// With the value it is done.
			w.succeeded(w.deployWith(c.template, password(firstPassword)))
			concealed(w)
		})
	}
}

func TestThePlanMissesAKeptValueBesideAnotherThatChanges(t *testing.T) {
	// The other is a parameter, and the name of a topic that is replaced.
	for text, b := range map[string]object{"${Password} ${Size}": {"DisplayName": ref("Size")}, "${Password} ${B.TopicName}": {"TopicName": ref("Size")}} {
		w := secretWorld(t)
		template := hidden(object{"DisplayName": object{"Fn::Sub": text}}, b)
		template["Resources"].(object)["A"].(object)["DependsOn"] = "B"
		w.deployWith(template, password(firstPassword))
		w.cloud.forget()
		w.failed(w.deployWith(template, map[string]string{"Size": "large"}), says("parameter Password is needed"), calls())
		concealed(w)
		h := w.succeeded(w.deployWith(template, map[string]string{"Size": "large", "Password": firstPassword}))
		equal(t, 2, h.Counts.Updated+h.Counts.Replaced, "with the value %d resources have changed")
	}
}

func TestAConditionKeepsItsResultWhileItsInputsAreUnchanged(t *testing.T) {
	conditional := func(compared string) object {
		t := hidden(object{"DisplayName": "a"}, object{"DisplayName": "b"})
		t["Conditions"] = object{
			"Strong": object{"Fn::Not": []any{object{"Fn::Equals": []any{ref("Password"), "weak"}}}},
			"Wide":   object{"Fn::And": []any{object{"Condition": "Strong"}, object{"Fn::Equals": []any{ref("Size"), compared}}}},
			"Plain":  object{"Fn::Equals": []any{ref("Size"), "small"}},
		}
		t["Rules"] = object{"Long": object{"Assertions": []any{object{"Assert": object{"Fn::Not": []any{object{"Fn::Equals": []any{ref("Password"), "short"}}}}}}}}
		r := t["Resources"].(object)
		r["A"].(object)["Condition"], r["B"].(object)["Condition"] = "Wide", "Plain"
		return t
	}
	w := secretWorld(t)
	w.succeeded(w.deployWith(conditional("small"), password(firstPassword)), recorded("A", "B"))
	w.succeeded(w.deployWith(conditional("small"), nil), did(counts{Unchanged: 2}))
	// What else the condition depends on has changed: the expression, or another parameter.
	const unknown = "the condition Wide can't be evaluated without it"
	w.failed(w.deployWith(conditional("large"), nil), says(unknown), silent("the condition Strong"))
	w.failed(w.deployWith(conditional("small"), map[string]string{"Size": "large"}), says(unknown))
	// A value that makes it false takes the resource away, and stays without the value.
	w.succeeded(w.deployWith(conditional("small"), password("weak")), did(counts{Deleted: 1, Unchanged: 1}))
	w.succeeded(w.deployWith(conditional("small"), nil), did(counts{Unchanged: 1}))
	// The rule is checked whenever there is a value.
	w.failed(w.deployWith(conditional("small"), password("short")))
	concealed(w)
}

func TestARollbackRestoresWhatHoldsANoEchoValue(t *testing.T) {
	w := secretWorld(t)
	bad := func(a object) object {
		t := hidden(a, object{"DisplayName": "b"})
		t["Resources"].(object)["Bad"] = with(topic(object{}), object{"DependsOn": []any{"A", "B"}})
		return t
	}
	w.deployWith(hidden(object{"DisplayName": withPassword(), "SignatureVersion": "1"}, object{"DisplayName": "b"}), password(firstPassword))
	was := maps.Clone(w.record("App").Resources["A"].Properties)
	w.failed(w.deployWith(bad(object{"DisplayName": withPassword(), "SignatureVersion": "2"}), password(firstPassword)))
	same(w, "the record", was, w.record("App").Resources["A"].Properties)
	w.has("A", "DisplayName", "is "+firstPassword)
	equal(t, "1", w.cloud.live[w.record("App").Resources["A"].PhysicalID].Properties["SignatureVersion"], "A has the version %v")
	concealed(w)
	w.failed(w.deployWith(bad(object{"DisplayName": withPassword(), "SignatureVersion": "1"}), password(secondPassword)))
	w.has("A", "DisplayName", "is "+firstPassword)
	// If a value that the run has changed is not sealed, the new one stays, and is known to be another one.
	w.dropSealedValues()
	w.deployWith(bad(object{"DisplayName": withPassword(), "SignatureVersion": "2"}), password(secondPassword))
	w.has("A", "DisplayName", "is "+secondPassword)
	if calls := w.cloud.steps("update A"); calls[len(calls)-1].previous["DisplayName"] != "is "+secondPassword {
		t.Errorf("what it has is said to be %v", calls[len(calls)-1].previous)
	}
	concealed(w)
	template := hidden(object{"DisplayName": withPassword(), "SignatureVersion": "1"}, object{"DisplayName": "b"})
	w.succeeded(w.deployWith(template, password(firstPassword)), did(counts{Updated: 1, Unchanged: 1}))
	w.has("A", "DisplayName", "is "+firstPassword)
}

func TestANoEchoParameterNeedsAVault(t *testing.T) {
	w := newWorld(t)
	template := hidden(object{"DisplayName": withPassword()}, object{})
	if _, _, err := w.engine.SealParameters(t.Context(), "run", encoded(template), password(firstPassword)); err == nil {
		t.Error("a value is sealed without a vault")
	}
	template["Parameters"].(object)["Password"].(object)["Default"] = "default"
	w.failed(w.deploy(template), says("no run vault"), calls())
	h := w.finish(w.submit(order{template: template, change: func(r *request.Request) {
		r.Stacks[0].NoEcho = map[string]string{"Password": "handle"}
	}}))
	w.failed(h, says("no run vault"))
}

func TestParametersAreSplitIntoPlainAndSecretValues(t *testing.T) {
	plain, secrets, err := run.DivideParameters(encoded(hidden(object{}, object{})), map[string]string{"Size": "s", "Password": "p", "Unknown": "u"})
	if err != nil || !maps.Equal(plain, map[string]string{"Size": "s"}) || !maps.Equal(secrets, map[string]string{"Password": "p", "Unknown": "u"}) {
		t.Errorf("plain %v, secret %v, %v", plain, secrets, err)
	}
	if plain, secrets, err = run.DivideParameters([]byte("no template"), nil); plain != nil || secrets != nil || err != nil {
		t.Errorf("no values: %v, %v, %v", plain, secrets, err)
	}
	if _, _, err = run.DivideParameters([]byte("no template"), map[string]string{"Size": "s"}); err == nil {
		t.Error("values are divided by what is no template")
	}
}

func TestAKeptValueCanBeCombinedWithAGivenOne(t *testing.T) {
	w := secretWorld(t)
	template := hidden(object{"DisplayName": withPassword()}, object{"DisplayName": ref("Other")})
	template["Parameters"].(object)["Other"] = object{"Type": "String", "NoEcho": true}
	template["Rules"] = object{
		"Long":  object{"Assertions": []any{object{"Assert": object{"Fn::Not": []any{object{"Fn::Equals": []any{ref("Password"), "short"}}}}}}},
		"Sized": object{"Assertions": []any{object{"Assert": object{"Fn::Not": []any{object{"Fn::Equals": []any{ref("Size"), "forbidden"}}}}}}},
	}
	w.deployWith(template, map[string]string{"Password": firstPassword, "Other": "marker-other-1"})
	w.succeeded(w.deployWith(template, map[string]string{"Other": "marker-other-2"}), did(counts{Updated: 1, Unchanged: 1}))
	w.has("A", "DisplayName", "is "+firstPassword)
	w.has("B", "DisplayName", "marker-other-2")
	w.succeeded(w.deployWith(template, nil), did(counts{Unchanged: 2}))
	// A rule that needs none of what is kept is checked all the same.
	w.failed(w.deployWith(template, map[string]string{"Size": "forbidden"}), says("Sized"))
	concealed(w)
}

func TestAConditionIsNotGuessedWhereItsOutcomeIsNotReadable(t *testing.T) {
	w := secretWorld(t)
	template := hidden(object{"DisplayName": "a"}, object{"DisplayName": "b"})
	template["Conditions"] = object{"Strong": object{"Fn::Not": []any{object{"Fn::Equals": []any{ref("Password"), ref("AWS::Region")}}}}}
	template["Resources"].(object)["A"].(object)["Condition"] = "Strong"
	w.deployWith(template, password(firstPassword))
	w.editSidecar(func(c *state.Sidecar) {
		if !c.Next.Extensions.Conditions.Exists() {
			t.Fatalf("the sidecar has %+v, want recorded conditions", c.Next)
		}
		c.Next.Extensions.Conditions = `"damaged"`
	})
	w.failed(w.deployWith(template, nil), says("the condition Strong can't be evaluated"))
}

func TestAValueThatWasGivenStaysAsLongAsItIsAllowed(t *testing.T) {
	w := newWorld(t)
	template := one("A", topic(object{"DisplayName": ref("Size")}))
	declared := object{"Type": "String", "Default": "small"}
	template["Parameters"] = object{"Size": declared}
	has := func(want string, values map[string]string) {
		t.Helper()
		w.succeeded(w.deployWith(template, values))
		equal(t, want, w.record("App").Resources["A"].Properties["DisplayName"], "it is %v")
	}
	has("large", map[string]string{"Size": "large"})
	has("large", nil)
	has("medium", map[string]string{"Size": "medium"})
	declared["AllowedValues"] = []any{"small", "large"}
	has("small", nil)
}

func TestTheDefaultOfANoEchoParameterIsSentAndNotKept(t *testing.T) {
	w, template := secretWorld(t), one("A", showing(withPassword()))
	template["Parameters"] = object{"Password": object{"Type": "String", "NoEcho": true, "Default": firstPassword}}
	w.succeeded(w.finish(w.submit(order{change: func(r *request.Request) {
		body, defaults, err := enginesecrets.SealDefaults(t.Context(), w.engine.Vault, r.RunID, encoded(template))
		equal(t, nil, err, "%v")
		r.Stacks[0].Defaults = defaults
		r.Stacks[0].TemplateKey = must(w.engine.KeepTemplate(t.Context(), body, "template"))(t)
	}})))
	w.has("A", "DisplayName", "is "+firstPassword)
	concealed(w)
}

func TestAnErrorDoesNotQuoteASecretThatTheRunDoesNotHave(t *testing.T) {
	for readable, want := range map[bool]string{true: "rejected with ***", false: "withheld"} {
		w := secretWorld(t)
		w.succeeded(w.deployWith(hidden(object{"DisplayName": ref("Password")}, object{}), password(firstPassword)))
		w.dropSealedValues()
		w.cloud.script("update A", script{fails: func(int) *provider.Error {
			return &provider.Error{Kind: provider.KindInvalid, Message: "rejected with " + firstPassword}
		}})
		if !readable {
			w.cloud.unread = func(context.Context, provider.Request) *provider.Error {
				return &provider.Error{Kind: provider.KindAccessDenied}
			}
		}
		w.failed(w.deployWith(hidden(object{"DisplayName": ref("Password")}, object{}), password(secondPassword)), because("A", want))
		concealed(w)
	}
}

func TestAnErrorDoesNotQuoteASecretThatIsBeingRemoved(t *testing.T) {
	w := secretWorld(t)
	w.succeeded(w.deployWith(hidden(object{"DisplayName": ref("Password")}, object{}), password(firstPassword)))
	quoting := script{fails: func(int) *provider.Error {
		return &provider.Error{Kind: provider.KindInvalid, Message: "rejected with " + firstPassword}
	}}
	w.cloud.script("update A", quoting)
	w.cloud.script("delete A", quoting)
	w.failed(w.deploy(one("A", topic(object{})), noRollback), because("A", "rejected with ***"))
	w.holds(w.destroy(), because("A", "rejected with ***"))
	concealed(w)
}

func TestASecretIsSentAgainAfterItsUpdateHasFailed(t *testing.T) {
	template := hidden(object{"DisplayName": ref("Password")}, object{})
	for _, noRollback := range []bool{false, true} {
		for _, next := range []string{firstPassword, secondPassword} {
			w := secretWorld(t)
			w.succeeded(w.deployWith(template, password(firstPassword)))
			if !noRollback {
				w.dropSealedValues() // The rollback would restore the value.
			}
			w.cloud.script("update A", script{fails: failsFirst()})
			w.failed(w.deployWith(template, password(secondPassword), func(r *request.Request) { r.Options.NoRollback = noRollback }))

			w.cloud.forget()
			w.succeeded(w.deployWith(template, password(next)))
			if calls := w.cloud.steps("update A"); len(calls) != 1 || calls[0].properties["DisplayName"] != next || calls[0].previous["DisplayName"] == next {
				t.Errorf("with NoRollback %t, the updates are %+v, want one that changes the secret to %s", noRollback, calls, next)
			}
			w.succeeded(w.deployWith(template, password(next)), did(counts{Unchanged: 2}))
		}
	}
}

func TestARollbackNeverSendsThePlaceholderOfASecretWhoseDigestIsLost(t *testing.T) {
	for name, changed := range map[string]object{
		"the secret stays":      {"DisplayName": ref("Password"), "SignatureVersion": "2"},
		"the secret is removed": {"SignatureVersion": "2"},
	} {
		w := secretWorld(t)
		w.succeeded(w.deployWith(hidden(object{"DisplayName": ref("Password")}, object{}), password(firstPassword)))
		if err := w.objects.Delete(t.Context(), w.states.SidecarKey("App", region), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		failing := hidden(changed, object{})
		failing["Resources"].(object)["Bad"] = with(topic(object{}), object{"DependsOn": "A"})
		w.failed(w.deployWith(failing, password(firstPassword)))

		want := object{"SignatureVersion": "2"} // the rollback is refused, because the value is not known
		if changed["DisplayName"] != nil {
			want = object{"DisplayName": firstPassword}
		}
		same(w, name, want, w.cloud.live[w.record("App").Resources["A"].PhysicalID].Properties)
	}
}
