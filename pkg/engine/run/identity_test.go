package run_test

import (
	"context"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestAStackKeepsTheIdentityThatItBeganWith(t *testing.T) {
	const claimed = "99999999-2222-4333-8444-555555555555"
	const claim = "cdkd/App/" + region + "/stack-instance.json"
	template := one("A", showing(ref("AWS::StackId")))
	for id, end := range map[string]string{instance: state.StackIDEnd(instance), claimed: "cdkd"} {
		w := newWorld(t, id)
		if id == claimed {
			w.put(claim, object{"stackInstanceVersion": 1, "stackInstanceId": claimed})
		}
		w.succeeded(w.deploy(template))
		rec := w.record("App")
		equal(w, id, rec.StackInstanceID, "its instance is %s")
		equal(w, "", rec.ParentRegion, "it is nested in %s")
		equal(w, "arn:aws:cloudformation:"+region+":"+account+":stack/App/"+end, rec.Resources["A"].Properties["DisplayName"], "its id is %s")
		equal(w, 0, len(w.objects.Bodies(claim)), "%d claims are left")
		w.succeeded(w.deploy(template), did(counts{Unchanged: 1}))
	}
}

// requests keeps the last request of each step.
func (w *world) requests() map[string]provider.Request {
	last := map[string]provider.Request{}
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		last[verb+" "+req.LogicalID] = req
		return do()
	}
	return last
}

func TestNoGeneratedNameIsUsedTwice(t *testing.T) {
	for _, format := range []int{state.SchemaVersion, state.DefaultVersion} {
		w := newWorld(t, "format ", format)
		w.engine.StateFormat, w.strays = format, true
		sent, used := w.requests(), map[string]bool{}
		deploy := func(fifo bool, others object) {
			w.Helper()
			w.deploy(resources(with(object{"A": with(topic(object{"FifoTopic": fifo}), object{"DeletionPolicy": "Retain"})}, others)))
			req := sent["create A"]
			name := req.NameEnd + req.NameSuffix
			equal(w, false, used[name] || req.Repeat, "the name has been used before: %v")
			equal(w, format == state.SchemaVersion && len(used) == 0, name == "", "it is the plain name: %v")
			used[name] = true
		}
		deploy(false, nil)
		deploy(true, object{"Bad": showing(ref("A"))})
		deploy(true, nil)
		w.succeeded(w.deploy(one("Other", showing("x"))))
		deploy(true, nil)
	}
}

func TestADestroyRecordsTheResourcesThatItRetains(t *testing.T) {
	w := newWorld(t)
	w.strays = true
	w.deploy(resources(object{"Kept": with(showing("x"), object{"DeletionPolicy": "Retain"}), "Gone": showing("x")}))
	w.succeeded(w.destroy())
	if word := w.objects.Bodies("")["cdkd/App/"+region+"/retained.json"]; !strings.Contains(word, "Kept-") || strings.Contains(word, "Gone") {
		t.Errorf("retained.json: %s", word)
	}
}

func TestTheSignalReceiverIsOnlyDeletedWithItsStack(t *testing.T) {
	w := newWorld(t)
	w.deploy(one("A", showing("x")))
	w.editUnderSidecar(func(rec *state.Record) { rec.SignalReceiver = "receiver" })
	w.cloud.script("delete SignalReceiver", script{fails: fails(provider.KindInvalid)})
	w.holds(w.destroy(), awaits(0))
	equal(t, "receiver", w.record("App").SignalReceiver, "the receiver is %q")
	w.cloud.script("delete SignalReceiver", script{})
	w.succeeded(w.destroy(), unrecorded)
}

func TestANewStackNeedsANameThatIsLegalAndFree(t *testing.T) {
	w := newWorld(t)
	w.failed(w.finish(w.submit(order{stack: "no_name", template: row()})), says("name of the stack is not allowed"))
	w.put("_cdkd-registry/"+region+"/App.json", object{"prefix": "theirs"})
	w.failed(w.deploy(row()), says("under the prefix theirs"), calls())
}

func TestTheStateMarksSecretsExportsAndProtectionForOtherTools(t *testing.T) {
	w, s := secretWorld(t), giver(firstPassword)
	s.template, s.protected = publishing(hidden(object{"DisplayName": withPassword()}, object{}), "plain"), true
	w.succeeded(w.deployAll(s))
	rec := w.record("Giver")
	same(w, "secret", [][]any{{"DisplayName"}}, rec.Resources["A"].NoEchoLeaves)
	same(w, "exported", []string{"out"}, rec.ExportNames)
	equal(w, true, rec.TerminationProtection, "protected: %v")
}

func TestAPropertyWithAnUnknownOutcomeIsUpdatedFromItsLiveValue(t *testing.T) {
	for _, was := range []object{{"DisplayName": "half"}, {}} {
		w := newWorld(t)
		w.deploy(one("A", showing("x")))
		w.editUnderSidecar(func(rec *state.Record) { rec.Resources["A"].UnsettledProperties = []string{"DisplayName"} })
		w.cloud.live["A-1"] = thing{Properties: object{"DisplayName": "half"}}
		if len(was) == 0 {
			w.cloud.unread = func(context.Context, provider.Request) *provider.Error { return fails(provider.KindAccessDenied)(1) }
		}
		w.succeeded(w.deploy(one("A", showing("x"))), calls("create A", "update A"))
		same(w, "the update starts from", was, w.cloud.steps("update")[0].previous)
	}
}
