package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// holdingPassword is a template whose topic A has the NoEcho value in a text. If fails is true, a deploy fails after A.
func holdingPassword(version string, fails bool) object {
	t := hidden(object{"DisplayName": withPassword(), "SignatureVersion": version}, object{})
	if fails {
		t["Resources"].(object)["Bad"] = with(topic(object{}), object{"DependsOn": "A"})
	}
	return t
}

// sealedWorld is a world in which holdingPassword is deployed with the first password.
func sealedWorld(t *testing.T) *world {
	w := secretWorld(t)
	w.succeeded(w.deployWith(holdingPassword("1", false), password(firstPassword)))
	return w
}

func withoutRollback(r *request.Request) { r.Options.NoRollback = true }

// dropSealedValues leaves the sidecar as release 0.11.0 has written it.
func (w *world) dropSealedValues() {
	w.editSidecar(func(c *state.Sidecar) { delete(c.Next.Masked, "A."+plan.SealedValues) })
}

func (w *world) hasNoEarlierValues() {
	w.Helper()
	for key := range w.appSidecar().Next.Masked {
		if !strings.HasPrefix(key, "A.") {
			w.Errorf("the sidecar still has %s", key)
		}
	}
}

func TestAnUpdateAndADeleteGetTheSealedValue(t *testing.T) {
	w := sealedWorld(t)

	w.succeeded(w.deployWith(holdingPassword("1", false), password(secondPassword)))
	same(w, "the previous value", any("is "+firstPassword), lastCall(w, "update A").previous["DisplayName"])
	w.hasNoEarlierValues()

	w.succeeded(w.deployWith(holdingPassword("2", false), nil))
	w.has("A", "DisplayName", "is "+secondPassword)

	w.succeeded(w.destroy())
	same(w, "the deleted value", any("is "+secondPassword), lastCall(w, "delete A").previous["DisplayName"])
	concealed(w)
}

func TestTheOldResourceOfAReplacementIsDeletedWithItsOwnValue(t *testing.T) {
	w := sealedWorld(t)
	replaced := hidden(object{"DisplayName": withPassword(), "FifoTopic": true}, object{})

	w.succeeded(w.deployWith(replaced, password(secondPassword)))

	same(w, "the deleted value", any("is "+firstPassword), lastCall(w, "delete A").previous["DisplayName"])
	w.hasNoEarlierValues()
}

func TestAValueThatCannotBeOpenedIsUnknown(t *testing.T) {
	for name, sealed := range map[string]string{"missing": "", "damaged": "?", "of another key": "YW5vdGhlciBrZXkgaGFzIHNlYWxlZCB0aGVzZSB2YWx1ZXM="} {
		t.Run(name, func(t *testing.T) {
			w := sealedWorld(t)
			w.editSidecar(func(c *state.Sidecar) { c.Next.Masked["A."+plan.SealedValues] = sealed })
			w.cloud.forget()

			w.failed(w.deployWith(holdingPassword("2", false), nil), says("parameter Password is needed"), calls())

			w.succeeded(w.deployWith(holdingPassword("2", false), password(secondPassword)))
			same(w, "the previous value", any("***"), lastCall(w, "update A").previous["DisplayName"])
		})
	}
}

func TestASealedValueCountsOnlyAtItsOwnPlace(t *testing.T) {
	w := secretWorld(t)
	template := func(version string) object {
		return hidden(object{"DisplayName": withPassword()}, object{"DisplayName": ref("Password"), "SignatureVersion": version})
	}
	w.succeeded(w.deployWith(template("1"), password(firstPassword)))
	w.editSidecar(func(c *state.Sidecar) { c.Next.Masked["B."+plan.SealedValues] = c.Next.Masked["A."+plan.SealedValues] })

	w.failed(w.deployWith(template("2"), nil), says("parameter Password is needed"))
}

func TestALaterRollbackRestoresTheValueBeforeItsOldestDeploy(t *testing.T) {
	for name, version := range map[string]string{"only the secret changes": "1", "another property changes too": "2"} {
		t.Run(name, func(t *testing.T) {
			w := sealedWorld(t)
			w.failed(w.deployWith(holdingPassword(version, true), password(secondPassword), withoutRollback))
			w.failed(w.deployWith(holdingPassword(version, true), password("a-third-one"), withoutRollback))

			w.succeeded(w.rollback(), silent("can't be restored"))

			w.has("A", "DisplayName", "is "+firstPassword)
			w.hasNoEarlierValues()
			w.succeeded(w.deployWith(holdingPassword("1", false), password(firstPassword)), did(counts{Unchanged: 2}))
			concealed(w)
		})
	}
}

func TestALaterRollbackDoesNotTakeANewValueForAnUnsealedOne(t *testing.T) {
	w := sealedWorld(t)
	w.dropSealedValues()
	w.failed(w.deployWith(holdingPassword("2", true), password(secondPassword), withoutRollback))

	if h := w.rollback(); !mentions(h, "can't be restored") {
		t.Errorf("the rollback says nothing of the secret: %s", w.story(h.RunID))
	}
}

func TestALaterRollbackDeletesANewResourceByItsSealedValue(t *testing.T) {
	w := secretWorld(t)
	w.failed(w.deployWith(holdingPassword("1", true), password(firstPassword), withoutRollback))

	w.succeeded(w.rollback())

	same(w, "the deleted value", any("is "+firstPassword), lastCall(w, "delete A").previous["DisplayName"])
}

func TestAParentsRollbackRestoresTheValueInANestedStack(t *testing.T) {
	for _, later := range []bool{false, true} {
		w := secretWorld(t)
		child, templates := w.nesting(holdingPassword("1", false), object{"Password": ref("Password")}, nil)
		parent := func(value string, declared object) []appStack {
			s := giver(value)
			s.name = "App"
			s.template = with(hidden(nil, nil), resources(declared))
			s.nested = templates
			return []appStack{s}
		}
		w.succeeded(w.deployAll(parent(firstPassword, object{"Kid": child})...))

		failing := parent(secondPassword, object{"Kid": child, "Bad": with(topic(object{}), object{"DependsOn": "Kid"})})
		w.failed(w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: failing, options: request.Options{NoRollback: later}})))
		if later {
			w.succeeded(w.rollback())
		}

		w.hasIn("App~Kid", "A", "DisplayName", "is "+firstPassword)
		concealed(w)
	}
}

func TestAFailedDeleteDoesNotQuoteAWriteOnlySecret(t *testing.T) {
	for sealed, want := range map[bool]string{true: "rejected with ***", false: "withheld"} {
		w := sealedWorld(t)
		if !sealed {
			w.dropSealedValues()
		}
		delete(w.cloud.live[w.record("App").Resources["A"].PhysicalID].Properties, "DisplayName")
		w.cloud.script("delete A", script{fails: func(int) *provider.Error {
			return &provider.Error{Kind: provider.KindInvalid, Message: "rejected with " + firstPassword}
		}})

		w.holds(w.destroy(), because("A", want))
		concealed(w)
	}
}

func TestAnUnsealedValueIsRecognizedByItsDigest(t *testing.T) {
	w := secretWorld(t)
	template := hidden(object{"DisplayName": ref("Password")}, object{})
	w.succeeded(w.deployWith(template, password(firstPassword)))
	w.dropSealedValues()

	w.succeeded(w.deployWith(template, password(secondPassword)))

	for text, want := range map[string]bool{firstPassword: true, secondPassword: false} {
		sent, _ := lastCall(w, "update A").wasSent(t.Context(), []string{"DisplayName"}, text)
		same(w, "the verdict on "+text, want, sent)
	}
}

func TestARuleNeedsAKeptParameterOnceItsInputsChange(t *testing.T) {
	equals := func(name, value string) object { return object{"Fn::Equals": []any{ref(name), value}} }
	ruled := func(forbidden, display string) object {
		t := hidden(object{"DisplayName": withPassword()}, object{"DisplayName": display})
		t["Rules"] = object{"Strong": object{
			"RuleCondition": equals("Size", "large"),
			"Assertions":    []any{object{"Assert": object{"Fn::Not": []any{equals("Password", forbidden)}}}},
		}}
		return t
	}
	const needed = "the rule Strong can't be checked"
	w := secretWorld(t)
	w.succeeded(w.deployWith(ruled("weak", "b"), password(firstPassword)))

	w.succeeded(w.deployWith(ruled("short", "b"), nil))
	w.failed(w.deployWith(ruled("short", "b"), map[string]string{"Size": "large"}), says(needed))

	w.succeeded(w.deployWith(ruled("short", "b"), map[string]string{"Size": "large", "Password": firstPassword}))
	w.succeeded(w.deployWith(ruled("short", "c"), nil))
	w.failed(w.deployWith(ruled("weak", "c"), nil), says(needed))
}

func TestTheProviderChecksWhatThePlanCannotSee(t *testing.T) {
	policy := func(queue any) object {
		return object{"Type": "AWS::SQS::QueuePolicy", "Properties": object{"Queues": []any{queue}, "PolicyDocument": object{"Statement": []any{}}}}
	}
	table := func(projected any, class string) object {
		key := func(name string) []any { return []any{object{"AttributeName": name, "KeyType": "HASH"}} }
		return object{"Type": "AWS::DynamoDB::Table", "Properties": object{
			"BillingMode": "PAY_PER_REQUEST", "KeySchema": key("k"), "TableClass": class,
			"AttributeDefinitions": []any{object{"AttributeName": "k", "AttributeType": "S"}, object{"AttributeName": "g", "AttributeType": "S"}},
			"GlobalSecondaryIndexes": []any{object{
				"IndexName": "by-g", "KeySchema": key("g"), "Projection": object{"ProjectionType": "INCLUDE", "NonKeyAttributes": []any{projected}},
			}},
		}}
	}
	template := func(projected any, class string) object {
		return object{"Resources": object{
			"Queue": object{"Type": "AWS::SQS::Queue"}, "OnNew": policy(ref("Queue")), "OnHidden": policy(dbReference), "Table": table(projected, class),
		}}
	}
	w, _ := valuesWorld(t)

	w.succeeded(w.deploy(template(dbReference, "STANDARD")))
	same(w, "the guards on a new queue", provider.Guards{}, lastCall(w, "create OnNew").guards)
	same(w, "the guards on a hidden queue", provider.Guards{Targets: true}, lastCall(w, "create OnHidden").guards)

	w.succeeded(w.deploy(template(dbReference, "STANDARD_INFREQUENT_ACCESS")))
	same(w, "the guards of a hidden index", provider.Guards{Indexes: true}, lastCall(w, "update Table").guards)

	w.succeeded(w.deployWith(template("literal", "STANDARD"), nil))
	same(w, "the rebuilt indexes", []string{"by-g"}, lastCall(w, "update Table").guards.ShownRebuilds)
}
