package run_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// retaining is App with a new nested stack, and another in that. Each nested stack has an export, and uses a new resource of its parent.
// Only the innermost retains a resource. Bad comes last in the stack of that depth, from 1 on.
func (w *world) retaining(bad int) appStack {
	var s appStack
	r := object{"Kept": data(object{"DisplayName": "kept"}), "Gone": showing("x")}
	for depth := 3; ; depth-- {
		if depth == bad {
			r["Bad"] = with(showing("bad"), object{"DependsOn": slices.Sorted(maps.Keys(r))})
		}
		if depth == 1 {
			r["Old"] = showing("old")
			return appStack{name: "App", template: resources(r), nested: s.nested}
		}
		outputs := object{"Out": object{"Value": "v", "Export": object{"Name": fmt.Sprint("export", depth)}}}
		inner, given := object{"Resources": r, "Outputs": outputs}, fmt.Sprint("Given", depth)
		var kid object
		kid, s.nested = w.nesting(inner, nil, s.nested)
		r = object{given: showing("x"), "Kid": with(kid, object{"DependsOn": given})}
	}
}

func TestARollbackIsCompleteWhateverANewNestedStackRetains(t *testing.T) {
	for bad := 1; bad <= 3; bad++ {
		for _, later := range []bool{false, true} {
			w := newWorld(t, "depth ", bad, ", rolled back later ", later)
			w.succeeded(w.deployAll(taker(object{"Old": showing("old")})))
			for range 2 { // The second attempt adopts the orphan, and makes it one again.
				h := w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{w.retaining(bad)}, options: request.Options{NoRollback: later}}))
				w.failed(h)
				if later {
					w.succeeded(w.rollBackApp())
				} else {
					equal(w, runlog.RollbackComplete, w.children(h.RunID)["App"].Rollback, "the rollback is %q")
				}
				w.holds(h, lives(2), recorded("Old"))
				same(w, "the state of the stack that retains nothing", nil, w.record("App~Kid"))
				rec := w.record("App~Kid~Kid")
				same(w, "the resources, orphans and outputs of the innermost stack", []int{0, 1, 0}, []int{len(rec.Resources), len(rec.Orphans), len(rec.Outputs)})
				equal(w, 0, len(w.indexedExports()), "the index has %d exports")
			}
			w.cloud.forget()
			w.succeeded(w.deployAll(w.retaining(0)), lives(5))
			empty(w, w.cloud.steps("create Kept"), "the orphan was not used again: %v")
			w.noJournals()
		}
	}
}

func TestTheSiblingOfAFailedNestedStackThatRetainsIsRolledBack(t *testing.T) {
	w := newWorld(t)
	version := func(value string, fails bool) appStack {
		r := object{}
		s := taker(r)
		r["Kid"], s.nested = w.nesting(one("Setting", showing(value)), nil, nil)
		if fails {
			kid, templates := w.nesting(resources(object{"Kept": data(object{}), "Bad": with(showing("bad"), object{"DependsOn": "Kept"})}), nil, nil)
			r["New"], s.nested["New"] = with(kid, object{"DependsOn": "Kid"}), templates["Kid"]
		}
		return s
	}
	w.succeeded(w.deployAll(version("old", false)))
	w.failed(w.deployAll(version("new", true)), recorded("Kid"))
	equal(t, "old", w.record("App~Kid").Resources["Setting"].Properties["DisplayName"], "the sibling has %v")
}
