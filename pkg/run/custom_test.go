package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/provider"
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
