package run_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const keepsAccess = "the deploy has not removed the access of "

// inStacks applies a check to the diagnostics of all runs of a deployment, those of nested stacks included.
func inStacks(check so) so {
	return func(w *world, h runlog.Header) string {
		h.Diagnostics = slices.Clone(h.Diagnostics)
		for open := []string{h.RunID}; len(open) > 0; open = open[1:] {
			for _, child := range w.children(open[0]) {
				h.Diagnostics = append(h.Diagnostics, child.Diagnostics...)
				open = append(open, child.RunID)
			}
		}
		return check(w, h)
	}
}

// permitting is a permission that any change of its principal replaces.
func permitting(principal any) object {
	return object{"Grant": typed("Lambda::Permission", object{"FunctionName": "api", "Action": "lambda:InvokeFunction", "Principal": principal})}
}

func TestADeployThatPostponesTheRemovalOfAccessIsPartial(t *testing.T) {
	for change, after := range map[string]object{"removed": nil, "replaced": permitting("sns.amazonaws.com")} {
		for name, layout := range layouts {
			w := newWorld(t, change, ", ", name)
			recordFullWaits(w)
			w.succeeded(w.deployAll(layout(w, runningImage("1"), permitting("*"))))
			next := layout(w, runningImage("2"), after)

			w.partial(w.deployWaiting(provider.WaitNone, next), inStacks(says(keepsAccess+"Grant")), inStacks(advises("App --full-wait`")))

			w.cloud.unstable = true
			w.partial(w.deployWaiting(provider.WaitNone, next), calls(), inStacks(says(keepsAccess+"Grant")))

			w.succeeded(w.deployWaiting(provider.WaitFull, next), inStacks(silent(keepsAccess)))
			same(w, "the deletes of the permission", 1, len(w.cloud.steps("delete Grant")))
		}
	}
}

func TestADeployThatRemovesAccessWaitsForARememberedServiceUnlessItIsFailing(t *testing.T) {
	for name, layout := range layouts {
		for failing, want := range map[bool]runlog.Result{false: runlog.ResultSucceeded, true: runlog.ResultPartial} {
			w := newWorld(t, name, ", failing: ", failing)
			waits := recordFullWaits(w)
			w.succeeded(w.deployWaiting(provider.WaitNone, layout(w, runningImage("1"), permitting("*"))))
			w.cloud.unstable = true
			if failing {
				w.engine.Providers = failingTasks{w.cloud}
			}

			h := w.deployWaiting(provider.WaitDefault, layout(w, runningImage("1"), nil))

			same(w, "the result", want, h.Result)
			same(w, "the service is awaited", !failing, slices.Contains(waits.calls, "update Service"))
			same(w, "the permission is deleted", !failing, len(w.cloud.steps("delete Grant")) == 1)
		}
	}
}

func TestTheAccessInARemovedNestedStackCounts(t *testing.T) {
	w := newWorld(t)
	recordFullWaits(w)
	w.succeeded(w.deployAll(w.placed(true, runningImage("1"), permitting("*"))))

	w.partial(w.deployWaiting(provider.WaitNone, w.placed(false, nil, runningImage("2"))), inStacks(says(keepsAccess+"Kid")))
}

func TestTheAdviceForPostponedAccessSelectsTheStackOfTheService(t *testing.T) {
	version := func(image string, more object) []appStack {
		return []appStack{filled("Web", runningImage(image)), filled("App", more, "Web")}
	}
	w := newWorld(t)
	recordFullWaits(w)
	w.succeeded(w.deployAll(version("1", permitting("*"))...))

	w.partial(w.deployWaiting(provider.WaitNone, version("2", nil)...), hasLive("Grant", true), inStacks(advises("App Web --full-wait`")))
}

func TestAReplacementThatDoesNotHappenPostponesNoAccess(t *testing.T) {
	version := func(v string) appStack {
		source := lookup("sns.amazonaws.com")
		source["Properties"].(object)["Version"] = v
		return filled("App", with(with(runningImage(v), object{"Source": source}), permitting(att("Source", "Value"))))
	}
	w := newWorld(t)
	recordFullWaits(w)
	w.answerLookups()
	w.succeeded(w.deployAll(version("1")))

	w.succeeded(w.deployWaiting(provider.WaitNone, version("2")), inStacks(silent(keepsAccess, "the old resource of")))
}

func TestThePostponedOldResourceOfACustomResourceIsReported(t *testing.T) {
	version := func(v string) appStack {
		return filled("App", with(runningImage(v), object{"Seed": customOf("Seed", v)}))
	}
	w := newHotswapWorld(t)
	recordFullWaits(w)
	w.succeeded(w.deployAll(version("1")))
	w.cloud.script("update Seed", script{id: "another"})

	w.succeeded(w.deployAll(version("2")), awaits(1), inStacks(says("the deploy has not deleted the old resource of Seed")))
}

func TestAVersionWithProvisionedConcurrencyIsWorthAWait(t *testing.T) {
	provisioned := object{"ProvisionedConcurrencyConfig": object{"ProvisionedConcurrentExecutions": 1}}
	for want, settings := range map[string]object{"": nil, "update Service": provisioned} {
		version := func(v string) appStack {
			return filled("App", with(runningImage(v), object{"Version" + v: typed("Lambda::Version", with(object{"FunctionName": "api"}, settings))}))
		}
		w := newHotswapWorld(t)
		waits := recordFullWaits(w)
		w.succeeded(w.deployAll(version("1")))

		w.succeeded(w.deployAll(version("2")))

		same(w, "the full waits", want, waits.take())
	}
}

func TestAPruneWaitsForARememberedService(t *testing.T) {
	for _, mode := range []provider.WaitMode{provider.WaitDefault, provider.WaitNone} {
		for _, nested := range []bool{false, true} {
			w := newHotswapWorld(t, mode, ", nested: ", nested)
			waits := recordFullWaits(w)
			web := w.placed(nested, nil, runningImage("1"))
			w.succeeded(w.deployAll(web, appStack{name: "Old", template: resources(unrelated())}))
			w.cloud.unstable = true

			w.succeeded(w.deployWaiting(mode, web, appStack{name: "Old", part: stackgroup.Part{Pruned: true, Emptied: true}}), hasLive("Unrelated", false))

			same(w, "the service is awaited", true, strings.Contains(waits.take(), "update Service"))
		}
	}
}

// worldWithFailingTasks returns a world in which the deploy of an app has succeeded, and the tasks of its service fail.
func worldWithFailingTasks(t *testing.T, version func(w *world, image string) appStack) *world {
	w := newHotswapWorld(t)
	w.engine.Providers = failingTasks{w.cloud}
	recordFullWaits(w)
	w.answerLookups()
	w.succeeded(w.deployAll(version(w, "bad")))
	w.cloud.unstable = true
	return w
}

func TestNoRollbackReturnsToFailingTasks(t *testing.T) {
	for name, version := range map[string]func(w *world, image string) appStack{
		"in one stack": func(w *world, image string) appStack { return w.placed(false, nil, runningImage(image)) },
		"nested":       func(w *world, image string) appStack { return w.placed(true, nil, runningImage(image)) },
		"in a nested stack that can't be compared": func(w *world, image string) appStack {
			s := filled("App", object{"Source": lookup(image)})
			inner := with(withParameter(resources(runningImage(image))), object{"Conditions": object{"On": object{"Fn::Equals": []any{ref("P"), "x"}}}})
			inner["Resources"].(object)["Maybe"] = with(topic(object{}), object{"Condition": "On"})
			s.template["Resources"].(object)["Kid"], s.nested = w.nesting(inner, object{"P": att("Source", "Value")}, nil)
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := worldWithFailingTasks(t, version)
			broken := version(w, "fixed")
			last := "Service"
			if broken.nested != nil {
				last = "Kid"
			}
			broken.template["Resources"].(object)["Bad"] = failingAfter(last)

			h := w.failed(w.deployWaiting(provider.WaitDefault, broken), says(planHasNoRollback))
			same(w, "the updates of the service", 1, len(w.cloud.steps("update Service")))
			advisesRollback := slices.ContainsFunc(w.children(h.RunID)["App"].Diagnostics, func(d diag.Diagnostic) bool {
				return strings.Contains(d.Next, "slipway rollback")
			})
			same(w, "the result advises a rollback", false, advisesRollback)

			w.cloud.unstable = false
			w.failed(w.rollBackApp(), says("a version that has never been stable"))
			w.succeeded(w.deployAll(version(w, "fixed")))
		})
	}
}

func TestARollbackReturnsToTheVersionBeforeFailingTasks(t *testing.T) {
	failing := func(image string) object {
		return resources(with(runningImage(image), object{"Bad": failingAfter("Service")}))
	}
	w := newWorld(t)
	w.engine.Providers = failingTasks{w.cloud}
	recordFullWaits(w)
	w.succeeded(w.deploy(resources(runningImage("good"))))
	w.failed(w.deploy(failing("bad"), func(o *request.Options) { o.NoRollback = true }))
	w.cloud.unstable = true

	w.failed(w.deploy(failing("fixed")), says(planHasNoRollback), advises("`slipway rollback "))

	w.cloud.unstable = false
	w.succeeded(w.rollback())
	same(w, "the image", any("good"), w.record("App").Resources["Service"].Properties["TaskDefinition"])
}

func TestAnUpdateThatLeavesTheTasksFailingIsPartial(t *testing.T) {
	for name, version := range map[string]func(w *world, v string) appStack{
		"only a tag changes": func(_ *world, v string) appStack {
			return filled("App", object{"Service": typed("ECS::Service", object{"TaskDefinition": "bad", "Tags": []any{object{"Key": "commit", "Value": v}}})})
		},
		"a value turns out to be the same": func(_ *world, v string) appStack {
			source := lookup("bad")
			source["Properties"].(object)["Version"] = v
			return filled("App", object{"Source": source, "Service": typed("ECS::Service", object{"TaskDefinition": att("Source", "Value")})})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := worldWithFailingTasks(t, version)

			w.partial(w.deployAll(version(w, "next")), inStacks(says("Service has been failing since an earlier deploy")))
		})
	}
}
