package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestARollbackKeepsARefusedResourceOnlyForAnOrphan(t *testing.T) {
	retained := func(r object) object { return with(r, object{"DeletionPolicy": "Retain"}) }
	for name, c := range map[string]struct {
		kept   object
		kind   provider.Kind
		orphan bool
	}{
		"an orphan depends on it": {with(showing("x"), object{"DependsOn": "Used"}), provider.KindDependencyViolation, true},
		"an orphan names it":      {with(showing("the-name"), object{"DependsOn": "Between"}), provider.KindDependencyViolation, true},
		"no orphan uses it":       {with(showing("x"), object{"DependsOn": "Between"}), provider.KindDependencyViolation, false},
		"the error is another":    {showing(ref("Used")), provider.KindAccessDenied, false},
	} {
		for _, later := range []bool{false, true} {
			w := newWorld(t, name, ", later: ", later)
			w.cloud.script("delete Used", script{fails: fails(c.kind)})
			template := resources(object{
				"Used": topic(object{"TopicName": "the-name"}), "Between": showing(ref("Used")), "Kept": retained(c.kept), "Bad": failingAfter("Kept"),
			})
			if later {
				w.failed(w.deploy(template, noRollback))
				w.rollback()
			} else {
				w.failed(w.deploy(template))
			}
			rec := w.record("App")
			same(w, "whether it has left the resources", c.orphan, rec.Resources["Used"] == nil)
			same(w, "whether it is an orphan too", c.orphan, len(rec.Orphans) == 2)
			if c.orphan {
				same(w, "the attempts to delete it", 1, len(w.cloud.steps("delete Used")))
			}
		}
	}
}
