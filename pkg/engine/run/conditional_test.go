package run_test

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func viaCloudControl(o *request.Options) { o.CloudControl = provider.TypePatterns{"all"} }

// documentStack has an SSM document, whose Content is conditionally create-only. One topic reads its name in a property that can be
// updated, and another in a create-only one.
func documentStack(properties, more object) object {
	return resources(with(object{
		"Document": object{"Type": "AWS::SSM::Document", "Properties": properties},
		"Reader":   topic(object{"DisplayName": ref("Document")}),
		"Named":    topic(object{"TopicName": ref("Document")}),
	}, more))
}

func withDocument(t *testing.T, properties object, updatable bool) *world {
	w := newWorld(t)
	w.succeeded(w.deploy(documentStack(properties, nil), viaCloudControl))
	w.cloud.forget()
	if !updatable {
		w.cloud.script("update Document", script{fails: notUpdatable})
	}
	return w
}

// hasProperty checks a property of a resource's entry in the state.
func (w *world) hasProperty(id, property, want string) {
	w.Helper()
	if got := w.record("App").Resources[id].Properties[property]; got != want {
		w.Errorf("%s has the %s %q, want %q", id, property, got, want)
	}
}

func notUpdatable(int) *provider.Error {
	return &provider.Error{Kind: provider.KindImmutable, Code: "NotUpdatable", Message: "the change needs a new resource", NoEffect: true}
}

func TestAConditionalChangeIsMadeInPlaceIfTheServiceCan(t *testing.T) {
	w := withDocument(t, object{"Content": "one"}, true)
	w.succeeded(w.deploy(documentStack(object{"Content": "two"}, nil)), calls("update Document"), did(counts{Updated: 1, Unchanged: 2}))
}

func TestNotUpdatableLeadsToAReplacement(t *testing.T) {
	w := withDocument(t, object{"Content": "one"}, false)
	w.cloud.script("create Document", script{fails: failsUntil(3, provider.KindThrottled)})
	w.succeeded(w.deploy(documentStack(object{"Content": "two"}, nil), unforced), did(counts{Updated: 1, Replaced: 2}), lives(3), awaits(0))
	equal(t, 1, len(w.cloud.steps("update Document")), "the update was tried %d times")
	w.hasProperty("Reader", "DisplayName", w.record("App").Resources["Document"].PhysicalID)
}

func TestTheRollbackOfAConditionalReplacementReturnsToTheOldResource(t *testing.T) {
	w := withDocument(t, object{"Content": "one"}, false)
	unchanged := w.asNow()
	bad := object{"Bad": with(topic(object{}), object{"DependsOn": []any{"Reader", "Named"}})}
	w.failed(w.deploy(documentStack(object{"Content": "two"}, bad)), unchanged, lives(3))
}

func TestAConditionalReplacementNeedsTheUsualConsents(t *testing.T) {
	w := withDocument(t, object{"Name": "custom", "Content": "one"}, false)
	next := documentStack(object{"Name": "custom", "Content": "two"}, nil)
	w.failed(w.deploy(next), calls("update Document"), says("may need a replacement"))
	w.cloud.forget()
	w.succeeded(w.deploy(next, func(o *request.Options) { o.Replace = true }))
	same(w, "the first calls", []string{"update Document", "delete Document", "create Document"}, stepsOf(w)[:3])

	domain := func(encrypted bool) object {
		properties := object{"EncryptionAtRestOptions": object{"Enabled": encrypted}}
		return one("Domain", object{"Type": "AWS::OpenSearchService::Domain", "Properties": properties})
	}
	w = newWorld(t)
	w.succeeded(w.deploy(domain(true), viaCloudControl))
	w.cloud.forget()
	w.cloud.script("update Domain", script{fails: notUpdatable})
	w.failed(w.deploy(domain(false), unforced), calls("update Domain"), says("may need a replacement"))
	w.succeeded(w.deploy(domain(false)), did(counts{Replaced: 1}))
}

func TestAnErrorOfCloudControlNamesTheLastResort(t *testing.T) {
	w := withDocument(t, object{"Name": "custom", "Content": "one"}, false)
	h := w.failed(w.deploy(documentStack(object{"Name": "custom", "Content": "two"}, nil)))
	if want := "--cloudformation AWS::SSM::Document"; !strings.Contains(h.Failure.Detail, want) {
		t.Errorf("the failure is %q, want it to name %s", h.Failure.Detail, want)
	}
}

func TestAConditionalReplacementSurvivesEveryCrash(t *testing.T) {
	next := documentStack(object{"Content": "two"}, nil)
	atEveryCrash(t, func() (*world, func() *machine) {
		w := withDocument(t, object{"Content": "one"}, false)
		return w, func() *machine { return w.submitDeploy(next) }
	}, func(w *world, h runlog.Header) {
		w.succeeded(h, lives(3), awaits(0))
		w.hasProperty("Document", "Content", "two")
	})
}

// atEveryCrash kills a run before each of its writes of an operation, recovers it, and repeats its command. check gets the second run.
func atEveryCrash(t *testing.T, prepare func() (*world, func() *machine), check func(*world, runlog.Header)) {
	start := func() (*world, *machine, func() *machine) {
		w, submit := prepare()
		*w.faults = faults{}
		return w, submit(), submit
	}
	first, m, _ := start()
	first.finish(m)
	crashes := 0
	for k, name := range first.faults.names {
		if !strings.HasPrefix(name, "put op") {
			continue
		}
		crashes++
		w, m, submit := start()
		w.faults.breaks, w.faults.dies = k+1, true
		m.runIntoFault()
		w.deadHolders["process-1"] = true
		w.settle(w.process("janitor"), m.runID)
		check(w, w.finish(submit()))
		if t.Failed() {
			t.Fatalf("the crash was at call %d, %s", k+1, name)
		}
	}
	if crashes == 0 {
		t.Fatalf("expected writes of operations among the calls, got %v", first.faults.names)
	}
}
