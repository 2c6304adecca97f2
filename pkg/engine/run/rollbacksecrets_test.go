package run_test

import (
	"context"
	"errors"
	"maps"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// failAndRollBack deploys stacks that fail, and returns the run of the stack App that has rolled them back, and whether that was complete.
func (w *world) failAndRollBack(later bool, stacks ...appStack) (h runlog.Header, complete bool) {
	w.Helper()
	h = w.failed(w.deployApp(request.Options{NoRollback: later, AllowChange: []string{"stateful=**"}}, stacks...), silent("nobody has agreed"))
	if later {
		h = w.rollback()
		return h, h.Result == runlog.ResultSucceeded
	}

	h = w.runOfStack(h, "App")
	return h, h.Rollback == runlog.RollbackComplete
}

// runOfStack returns the run of one stack of a deployment.
func (w *world) runOfStack(deployment runlog.Header, name string) runlog.Header {
	w.Helper()
	for _, op := range must(w.log.Ops(w.Context(), deployment.RunID))(w) {
		if op.ChildRun != "" && op.LogicalID == name {
			return must(w.log.Header(w.Context(), op.ChildRun))(w)
		}
	}
	return deployment // A single stack needs no run of its own.
}

// dropSealed removes the encrypted values or attributes from the sidecar of a stack.
func (w *world) dropSealed(stack, path string) {
	sidecar, etag, err := w.states.LoadSidecar(w.Context(), stack, region)
	if err != nil {
		w.Fatal(err)
	}
	maps.DeleteFunc(sidecar.Next.Masked, func(key, _ string) bool { return strings.HasSuffix(key, "."+path) })
	must(w.states.SaveSidecar(w.Context(), sidecar, etag))(w)
}

// appWithPassword returns the stack App with a value for its parameter Password.
func appWithPassword(value string, template object) appStack {
	s := giver(value)
	s.name = "App"
	s.template = template
	return s
}

// failingLast adds a resource to a stack that fails after the resource with the logical ID after.
func failingLast(s appStack, after string) appStack {
	s.template["Resources"].(object)["Bad"] = failingAfter(after)
	return s
}

func TestARollbackIsCompleteOnlyIfANoEchoValueIsTheEarlierOne(t *testing.T) {
	for name, c := range map[string]struct {
		sealed          bool
		value, version  string
		complete        bool
		afterTheFailure string
	}{
		"a sealed value changes":        {true, secondPassword, "1", true, firstPassword},
		"an unsealed value changes":     {false, secondPassword, "1", false, secondPassword},
		"only another property changes": {false, firstPassword, "2", true, firstPassword},
	} {
		for _, stack := range []string{"App", "App~Kid"} {
			for _, later := range []bool{false, true} {
				w := secretWorld(t)
				t.Log(name, stack, later)
				at := func(value, version string) (_ appStack, last string) {
					if stack == "App" {
						return appWithPassword(value, holdingPassword(version, false)), "A"
					}
					kid, templates := w.nesting(holdingPassword(version, false), object{"Password": ref("Password")}, nil)
					s := appWithPassword(value, with(hidden(nil, nil), resources(object{"Kid": kid})))
					s.nested = templates
					return s, "Kid"
				}
				deploy := func(value string) {
					s, _ := at(value, "1")
					w.succeeded(w.deployAll(s))
					w.hasIn(stack, "A", "DisplayName", "is "+value)
				}
				deploy(firstPassword)
				if !c.sealed {
					w.dropSealed(stack, plan.SealedValues)
				}

				_, complete := w.failAndRollBack(later, failingLast(at(c.value, c.version)))

				same(w, "the rollback is complete", c.complete, complete)
				w.hasIn(stack, "A", "DisplayName", "is "+c.afterTheFailure)
				deploy(map[bool]string{true: secondPassword, false: firstPassword}[c.complete])
				concealed(w)
			}
		}
	}
}

func TestARollbackRestoresASecretAttributeAcrossTheEdgeOfANestedStack(t *testing.T) {
	for _, sealed := range []bool{true, false} {
		for _, later := range []bool{false, true} {
			w := secretWorld(t)
			t.Log(sealed, later)
			at := func(version string) appStack {
				kid, templates := w.nesting(w.making(version), nil, nil)
				return appStack{name: "App", template: resources(object{"Kid": kid, "R": showing(att("Kid", "Outputs.Out"))}), nested: templates}
			}
			w.succeeded(w.deployAll(at("1")))
			if !sealed {
				w.dropSealed("App", plan.SealedValues)
			}

			_, complete := w.failAndRollBack(later, failingLast(at("2"), "R"))

			same(w, "the rollback is complete", sealed, complete)
			if !complete {
				w.succeeded(w.deployAll(at("1")))
			}
			w.has("R", "DisplayName", firstPassword)

			w.succeeded(w.deployAll(at("2")))
			w.has("R", "DisplayName", secondPassword)
			concealed(w)
		}
	}
}

func TestARollbackIsIncompleteWithoutTheEarlierSecretAttribute(t *testing.T) {
	for name, onUpdate := range map[string]object{"it is unknown": nil, "the handler returns another": {"Address": secondPassword}} {
		for _, later := range []bool{false, true} {
			w := secretWorld(t)
			t.Log(name, later)
			respondsOnlyToCreate(w, true, object{"Address": firstPassword}, onUpdate)
			at := func(version string) appStack {
				return appStack{name: "App", template: one("C", handled(firstHandler, version))}
			}
			w.succeeded(w.deployAll(at("1")))
			if onUpdate == nil {
				w.dropSealed("App", plan.SealedAttributes)
			}

			h, complete := w.failAndRollBack(later, failingLast(at("2"), "C"))

			same(w, "the rollback is complete", false, complete)
			w.holds(h, says("the earlier value of the secret attribute Address"))
		}
	}
}

func TestARollbackIsIncompleteIfAReaderIsRevertedBeforeItsSecret(t *testing.T) {
	secretOf := func(length string) object {
		return typed("SecretsManager::Secret", object{"Name": "db", "GenerateSecretString": object{"PasswordLength": length}})
	}
	reader := func(version string) object {
		return topic(object{"DisplayName": dbReference, "SignatureVersion": version})
	}

	for name, c := range map[string]struct {
		secretIn, readerIn   string
		length               string
		complete, unreadable bool
	}{
		"the secret is nested":    {"App~Kid", "App", "30", false, false},
		"the secret is unchanged": {"App~Kid", "App", "20", true, false},
		"the reader is nested":    {"App", "App~Kid", "30", false, false},
		"both are nested":         {"App~Kid", "App~Kid", "30", true, false},

		"the state of the secret can't be read":          {"App~Kid", "App", "30", false, true},
		"the state of an unchanged secret can't be read": {"App~Kid", "App", "20", true, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, source := valuesWorld(t)
			var denied atomic.Bool // It is set from the failure until the reader is reverted.
			w.base.Intercept = func(call intercept.Call, do func() error) error {
				if denied.Load() && strings.Contains(call.Of, c.secretIn+"/") && strings.HasSuffix(call.Of, "/state.json") {
					return errors.New("access denied")
				}
				return w.faults.call(call, do)
			}
			w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
				denied.Store(c.unreadable && req.LogicalID == "Bad")
				if generate, writes := req.Properties["GenerateSecretString"].(object); writes {
					source.values["db"] = "generated-with-" + strings.Trim(string(encoded(generate["PasswordLength"])), `"`)
				}
				return do()
			}
			at := func(length, version string, fails bool) appStack {
				in := map[string]object{"App": {}, "App~Kid": {}}
				in[c.secretIn]["Secret"] = secretOf(length)
				in[c.readerIn]["R"] = reader(version)
				if fails {
					in[c.readerIn]["Bad"] = failingAfter("R")
				}
				if in[c.readerIn]["Secret"] != nil {
					in[c.readerIn]["R"].(object)["DependsOn"] = "Secret"
				}

				kid, templates := w.nesting(resources(in["App~Kid"]), nil, nil)
				in["App"]["Kid"] = kid
				if c.readerIn == "App" {
					in["App"]["R"].(object)["DependsOn"] = "Kid"
				} else if c.secretIn == "App" {
					kid["DependsOn"] = "Secret"
				}
				return appStack{name: "App", template: resources(in["App"]), nested: templates}
			}
			w.succeeded(w.deployAll(at("20", "1", false)))

			_, complete := w.failAndRollBack(false, at(c.length, "2", true))

			same(w, "the rollback is complete", c.complete, complete)
			if !complete {
				w.succeeded(w.deployAll(at("20", "1", false)))
			}
			same[any](w, "the reader's value", "generated-with-20", lastCall(w, "update R").properties["DisplayName"])
		})
	}
}

func TestARollbackRestoresAnAssociationWhoseResourceIsANoEchoValue(t *testing.T) {
	at := func(value, acl string) appStack {
		association := typed("WAFv2::WebACLAssociation", object{"ResourceArn": ref("Password"), "WebACLArn": "arn:aws:wafv2:eu-west-1:111111111111:regional/webacl/" + acl})
		return appWithPassword(value, with(hidden(nil, nil), one("A", association)))
	}
	const first, second = "arn:aws:apigateway:eu-west-1::/restapis/a/stages/p", "arn:aws:apigateway:eu-west-1::/restapis/b/stages/p"

	for next, want := range map[string][2]int{first: {2, 0}, second: {1, 1}} {
		for _, c := range []struct{ sealed, later bool }{{true, false}, {false, false}, {true, true}} {
			w := secretWorld(t)
			t.Log(next, c)
			w.strays = true // The scripted cloud has a resource for each association of the one stage.
			w.succeeded(w.deployAll(at(first, "one")))
			if !c.sealed {
				w.dropSealed("App", plan.SealedValues)
			}
			w.cloud.forget()

			_, complete := w.failAndRollBack(c.later, failingLast(at(next, "two"), "A"))

			same(w, "the rollback is complete", true, complete)
			same(w, "the creates and deletes", want, [2]int{len(w.cloud.steps("create A")), len(w.cloud.steps("delete A"))})
		}
	}
}
