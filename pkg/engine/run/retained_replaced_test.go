package run_test

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const released = "stays in AWS, and Slipway no longer manages it"

// retainedStore returns a bucket that each version replaces.
func retainedStore(version string) object {
	return object{
		"Type": "AWS::S3::Bucket", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain", "Properties": object{"BucketName": "store-" + version},
	}
}

// storeAt has a retained bucket, and a service that is updated after it.
func storeAt(version string) object {
	return resources(object{"Store": retainedStore(version), "Service": with(showing(version), object{"DependsOn": "Store"})})
}

func (w *world) storeOf(stack string) string { return w.record(stack).Resources["Store"].PhysicalID }

// cancelledReplacement returns a world in which a deploy has replaced the store and was then cancelled, and the ID of the original store.
func cancelledReplacement(t *testing.T, options ...func(*request.Options)) (*world, *crashing, string) {
	w, c := newCrashingWorld(t)
	w.strays = true
	w.succeeded(w.deploy(storeAt("good"), options...))
	original := w.storeOf("App")

	w.holds(c.cancelled(w, w.submitDeploy(storeAt("bad"), options...)), awaits(1), lives(3), silent(released))
	return w, c, original
}

func TestADeployReleasesTheStoreThatItHasReplaced(t *testing.T) {
	w := newWorld(t)
	w.strays = true
	w.succeeded(w.deploy(storeAt("one")))

	w.succeeded(w.deploy(storeAt("two")), awaits(0), lives(3), warns("Store", released))
}

func TestAfterACancelledReplacementOfARetainedStore(t *testing.T) {
	t.Run("the previous commit gets the original back", func(t *testing.T) {
		w, _, original := cancelledReplacement(t)
		w.succeeded(w.deploy(storeAt("good")), awaits(0), lives(3))
		same(w, "the store", original, w.storeOf("App"))
	})

	t.Run("a rollback gets the original back", func(t *testing.T) {
		w, _, original := cancelledReplacement(t)
		w.succeeded(w.rollback(), awaits(0), lives(3))
		same(w, "the store", original, w.storeOf("App"))
	})

	t.Run("the same commit releases the original", func(t *testing.T) {
		w, c, original := cancelledReplacement(t)
		c.repaired = true
		w.succeeded(w.deploy(storeAt("bad")), awaits(0), lives(3), warns("Store", original, released))
	})

	t.Run("a destroy deletes neither store", func(t *testing.T) {
		w, _, _ := cancelledReplacement(t)
		w.succeeded(w.destroy(), lives(2))
	})

	t.Run("the destroy of a preview deletes both", func(t *testing.T) {
		w, _, _ := cancelledReplacement(t, func(o *request.Options) { o.Group = stackgroup.Spec{Name: "pr", Preview: true, Seconds: 3600} })
		w.succeeded(w.destroy(), lives(0))
	})
}

func TestAFailedDeployKeepsTrackOfTheStoreThatItHasReplaced(t *testing.T) {
	for name, options := range map[string]func(*request.Options){"with a rollback": func(*request.Options) {}, "without a rollback": noRollback} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.strays = true
			w.succeeded(w.deploy(storeAt("one")))
			original := w.storeOf("App")
			w.cloud.script("update Service", script{fails: fails(provider.KindInvalid)})
			w.failed(w.deploy(storeAt("two"), options))

			w.cloud.script("update Service", script{})
			w.succeeded(w.deploy(storeAt("one")), awaits(0), lives(3))

			same(w, "the store", original, w.storeOf("App"))
		})
	}
}

func TestANestedStackReleasesItsStoreInTheCleanupOfItsParent(t *testing.T) {
	app := func(w *world, version string) appStack {
		kid, nested := w.nesting(one("Store", retainedStore(version)), nil, nil)
		return appStack{name: "App", nested: nested, template: resources(object{"Kid": kid, "Service": with(showing(version), object{"DependsOn": "Kid"})})}
	}
	consent := allowingLossOf("App~Kid/Store")
	deployed := func(t *testing.T) (*world, string) {
		w := newWorld(t)
		w.strays = true
		w.succeeded(w.deployAll(app(w, "one")))
		return w, w.storeOf("App~Kid")
	}

	t.Run("the parent succeeds", func(t *testing.T) {
		w, original := deployed(t)
		h := w.succeeded(w.deployApp(consent, app(w, "two")))

		runs := must(w.log.ListRuns(w.Context(), runlog.Filter{Root: h.RunID}))(w)
		if !slices.ContainsFunc(runs, func(r runlog.Header) bool { return told(w.header(r.RunID), original+" "+released) }) {
			t.Errorf("no run has released %s", original)
		}
	})

	t.Run("the parent is cancelled", func(t *testing.T) {
		w, original := deployed(t)
		next := app(w, "two")
		m := w.submit(order{template: next.template, options: consent, change: func(req *request.Request) { req.Stacks[0].Nested = next.nested }})
		w.cloud.script("update Service", script{before: func() { w.cancel(m.runID) }})
		w.cut(w.finish(m))

		w.cloud.script("update Service", script{})
		w.succeeded(w.deployApp(consent, app(w, "one")), lives(3))

		same(w, "the store", original, w.storeOf("App~Kid"))
	})
}
