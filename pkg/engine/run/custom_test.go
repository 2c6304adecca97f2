package run_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/customresource"
)

const firstHandler = "arn:aws:lambda:eu-west-1:1:function:f"

// handled returns a custom resource with the given handler and a property V.
func handled(token any, v string) object {
	return object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": token, "V": v}}
}

// failingAfter returns a resource whose create fails after the resource id is deployed.
func failingAfter(id string) object { return with(topic(object{}), object{"DependsOn": id}) }

func TestARollbackReturnsToTheOldPhysicalID(t *testing.T) {
	for _, c := range []struct {
		name, policy string
		later        bool
		exist        []string
	}{
		{"in the run", "Delete", false, []string{"C-1", "Reader-2"}},
		{"from the journal", "Delete", true, []string{"C-1", "Reader-2"}},
		{"in the run, with Retain", "Retain", false, []string{"C-1", "C-new", "Reader-2"}},
		{"from the journal, with Retain", "Retain", true, []string{"C-1", "C-new", "Reader-2"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			w.strays = c.policy == "Retain"
			reader := topic(object{"DisplayName": ref("C")})
			w.succeeded(w.deploy(resources(object{"C": handled(firstHandler, "1"), "Reader": reader})))
			w.cloud.script("update C", script{id: "C-new"})
			changed := with(handled(firstHandler, "2"), object{"UpdateReplacePolicy": c.policy})
			next := resources(object{"C": changed, "Reader": reader, "Bad": failingAfter("Reader")})
			if c.later {
				w.failed(w.deploy(next, noRollback))
				w.succeeded(w.rollback())
			} else {
				w.failed(w.deploy(next))
			}
			same(w, "the physical ID", "C-1", w.record("App").Resources["C"].PhysicalID)
			same(w, "the resources that exist", c.exist, w.cloud.exists())
			same(w, "the number of Update requests", 1, len(w.cloud.steps("update C")))
			empty(w, w.pending("App"), "nothing awaits deletion")
			same[any](w, "the value in the reader", "C-1", w.cloud.live["Reader-2"].Properties["DisplayName"])
		})
	}
}

func TestTheOldPhysicalIDIsDeletedBeforeWhatItUses(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(resources(object{"A": topic(object{}), "C": with(handled(firstHandler, "1"), object{"DependsOn": "A"})})))
	w.cloud.forget()
	w.cloud.script("update C", script{id: "C-new"})
	w.cloud.script("delete C", script{fails: failsUntil(2, provider.KindThrottled)})
	w.succeeded(w.deploy(custom("2")), did(counts{Replaced: 1, Deleted: 1}), calls("update C", "delete C", "delete C", "delete A"))
}

func TestRetainKeepsTheOldPhysicalID(t *testing.T) {
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deploy(custom("1")))
	w.cloud.script("update C", script{id: "C-new"})
	retained := with(handled(firstHandler, "2"), object{"UpdateReplacePolicy": "Retain"})
	w.succeeded(w.deploy(one("C", retained)), calls("create C", "update C"), awaits(0))
}

func allowHandlerChange(o *request.Options) { o.AllowHandlerChange = true }

// handlerRequests collects the requests to the handlers of custom resources.
func (w *world) handlerRequests() *[]provider.Request {
	var requests []provider.Request
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		if provider.IsCustom(req.Type) {
			requests = append(requests, req)
		}
		return do()
	}
	return &requests
}

// handlerChanges has pairs of resources between which the handler of C changes.
func handlerChanges() map[string][2]object {
	behind := func(name string) object {
		return object{"H": topic(object{"TopicName": name}), "C": handled(ref("H"), "1")}
	}
	first := object{"C": handled(firstHandler, "1")}
	return map[string][2]object{
		"another ARN":        {first, {"C": handled(firstHandler+"2", "1")}},
		"another type name":  {first, {"C": with(handled(firstHandler, "1"), object{"Type": "Custom::Other"})}},
		"a new handler":      {first, behind("new")},
		"a replaced handler": {behind("old"), behind("new")},
	}
}

func TestAHandlerChangeIsRefusedUntilItIsAllowed(t *testing.T) {
	for name, versions := range handlerChanges() {
		for _, returned := range []string{"", "C-new"} {
			w := newWorld(t, name, " ", returned)
			w.strays = returned != ""
			w.succeeded(w.deploy(resources(versions[0])))
			w.cloud.forget()
			w.failed(w.deploy(resources(versions[1])), calls(), warns("C", "--allow-handler-change"))
			w.cloud.script("update C", script{id: returned})
			w.succeeded(w.deploy(resources(versions[1]), allowHandlerChange), awaits(0))
			w.succeeded(w.deploy(resources(versions[1])))
			effects := w.cloud.effects()
			same(w, "the creates, updates and deletes", []int{0, 1, 0}, []int{effects["create C"], effects["update C"], effects["delete C"]})
		}
	}
}

func TestARollbackReturnsToTheEarlierHandler(t *testing.T) {
	for name, versions := range handlerChanges() {
		for _, later := range []bool{false, true} {
			w := newWorld(t, name, ", from the journal: ", later)
			w.strays = true
			w.succeeded(w.deploy(resources(versions[0])))
			was := w.record("App").Resources["C"]
			w.cloud.script("update C", script{id: "C-new", before: func() { w.cloud.script("update C", script{}) }})
			next := resources(with(versions[1], object{"Bad": failingAfter("C")}))
			w.failed(w.deploy(next, allowHandlerChange, func(o *request.Options) { o.NoRollback = later }))
			if later {
				w.succeeded(w.rollback())
			}
			same(w, "the entry", was, w.record("App").Resources["C"])
			same(w, "the number of Update requests", 2, len(w.cloud.steps("update C")))
			empty(w, w.cloud.steps("delete C"), "no handler gets a Delete")
			empty(w, w.pending("App"), "nothing awaits deletion")
		}
	}
}

func TestAnUnforeseenHandlerChangeIsRefusedBeforeItsRequest(t *testing.T) {
	w := newWorld(t)
	version := func(v string) object {
		return resources(object{"Finder": handled(firstHandler, v), "C": handled(att("Finder", "Arn"), "1")})
	}
	w.succeeded(w.deploy(version("1")))
	w.succeeded(w.deploy(version("2")))
	w.cloud.forget()
	w.cloud.script("update Finder", script{id: "another"})
	w.failed(w.deploy(version("3")), because("C", "--allow-handler-change"), calls("update Finder", "delete Finder"))
}

func TestACustomResourceBecomesAnotherKindOnlyIfItIsRetained(t *testing.T) {
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deploy(custom("1")))
	w.cloud.forget()
	w.failed(w.deploy(one("C", topic(object{})), allowHandlerChange), warns("C", "can't change from Custom::Thing"), calls())
	w.succeeded(w.deploy(one("C", with(topic(object{}), object{"UpdateReplacePolicy": "Retain"}))), calls("create C"))
}

func TestARenamedCustomResourceThatKeepsItsIDGetsNoDelete(t *testing.T) {
	w := newWorld(t)
	w.succeeded(w.deploy(custom("1")))
	w.cloud.script("create D", script{id: "C-1"})
	w.failed(w.deploy(resources(object{"D": handled(firstHandler, "1"), "Bad": failingAfter("D")})), recorded("C"))
	w.succeeded(w.deploy(one("D", handled(firstHandler, "1"))), recorded("D"))
	empty(w, w.cloud.steps("delete"), "the handler gets no Delete")
}

func TestResourcesThatShareAPhysicalIDEachGetTheirDelete(t *testing.T) {
	w := newWorld(t)
	for _, id := range []string{"A", "B"} {
		w.cloud.script("create "+id, script{id: "first-log-stream"})
		w.cloud.script("update "+id, script{id: "second-log-stream"})
	}
	for _, v := range []string{"1", "2"} {
		w.succeeded(w.deploy(resources(object{"A": handled(firstHandler, "a"+v), "B": with(handled(firstHandler, "b"+v), object{"DependsOn": "A"})})))
	}
	var deleted []any
	for _, c := range w.cloud.steps("delete") {
		deleted = append(deleted, c.previous["V"])
	}
	same(w, "the deleted resources", []any{"b1", "a1"}, deleted)
}

func TestAHandlerAlwaysGetsTheStackIDThatItHasSeen(t *testing.T) {
	for name, edit := range map[string]func(r *state.Resource) (want any){
		"a new resource": func(r *state.Resource) any { return r.Properties["Stack"] },
		"a resource of release 0.3.0": func(r *state.Resource) any {
			r.Extensions = state.ResourceExtensions{}
			return "" // the provider derives it
		},
		"a migrated resource": func(r *state.Resource) any {
			customresource.SetStackID(r, "former")
			return "former"
		},
	} {
		w := newWorld(t, name)
		version := func(v string) object {
			return object{"Type": "Custom::Thing", "Properties": object{"ServiceToken": firstHandler, "V": v, "Stack": ref("AWS::StackId")}}
		}
		requests := w.handlerRequests()
		w.succeeded(w.deploy(one("C", version("1"))))
		same[any](w, "the StackId of the Create", (*requests)[0].Properties["Stack"], (*requests)[0].StackID)
		var want any
		w.editUnderSidecar(func(rec *state.Record) { want = edit(rec.Resources["C"]) })
		w.failed(w.deploy(resources(object{"C": version("2"), "Bad": failingAfter("C")})))
		w.cloud.script("update C", script{id: "C-new"})
		w.succeeded(w.deploy(one("C", version("3"))))
		w.succeeded(w.destroy())
		same(w, "the number of requests", 6, len(*requests))
		for i, req := range (*requests)[1:] {
			same[any](w, fmt.Sprint("the StackId of request ", i+2), want, req.StackID)
		}
	}
}

func TestAPropertyOfACustomResourceIsNotItsAttribute(t *testing.T) {
	w := newWorld(t)
	template := resources(object{
		"C":   handled(firstHandler, "16"),
		"Vpc": object{"Type": "AWS::EC2::VPC", "Properties": object{"CidrBlock": att("C", "V")}},
	})
	w.failed(w.deploy(template), because("Vpc", "has no attribute V"))
	w.cloud.around = func(_ context.Context, _ string, _ provider.Request, do try) (provider.Progress, error) {
		p, err := do()
		p.Attributes = object{"V": "10.1.0.0/16"}
		return p, err
	}
	w.succeeded(w.deploy(template))
}
