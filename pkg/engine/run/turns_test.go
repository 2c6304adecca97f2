package run_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// subscriber is a stack with notifications of a bucket.
func subscriber(name, version string, managed bool) appStack {
	return appStack{name: name, template: resources(object{
		name + "Topic": showing("x"),
		name: object{"Type": "Custom::S3BucketNotifications", "Properties": object{
			"ServiceToken": firstHandler, "BucketName": "uploads", "Managed": managed, "V": version,
		}},
	})}
}

// atOnce runs a deployment to its end, and returns how many of its stacks were in the first wave.
func (w *world) atOnce(a app) int {
	w.Helper()
	m := w.submitApp(a)
	m.until(func() bool { return len(m.items) > 0 })
	n := len(m.items)
	w.succeeded(w.finish(m))
	return n
}

func deploying(stacks ...appStack) app { return app{command: runlog.CommandDeploy, stacks: stacks} }

func TestStacksThatWriteTheNotificationsOfABucketTakeTurns(t *testing.T) {
	w := newWorld(t)
	all := func(version string) app {
		inside := appStack{name: "C"}
		var kid object
		kid, inside.nested = w.nesting(subscriber("C", version, false).template, nil, nil)
		inside.template = one("Kid", kid)
		return deploying(subscriber("A", version, false), subscriber("B", version, false), inside, appStack{name: "Other", template: one("T", showing(version))})
	}
	same(w, "the stacks that are created at once", 2, w.atOnce(all("1")))
	same(w, "the stacks that are updated at once", 2, w.atOnce(all("2")))

	unrelated := all("2")
	for _, s := range unrelated.stacks[:2] {
		s.template["Resources"].(object)[s.name+"Topic"] = showing("y")
	}
	same(w, "the stacks that change something else at once", 2, w.atOnce(unrelated))

	removed := deploying(appStack{name: "A", template: one("ATopic", showing("y"))}, appStack{name: "B", template: one("BTopic", showing("y"))})
	same(w, "the stacks that remove their notifications at once", 1, w.atOnce(removed))
	w.atOnce(all("3"))
	same(w, "the stacks that are destroyed at once", 2, w.atOnce(destroyed(all("3"))))
}

// writersAtOnce makes each request for notifications take half an hour. The function that it returns deploys or destroys an app, and returns
// the largest number of requests that were open at the same time.
func (w *world) writersAtOnce() func(app) int {
	const takes = 30 * time.Minute
	var mu sync.Mutex
	var began []time.Time
	for _, step := range []string{"create A", "create B", "delete A", "delete B"} {
		w.cloud.script(step, script{takes: takes})
	}
	w.cloud.around = func(_ context.Context, _ string, req provider.Request, do try) (provider.Progress, error) {
		if provider.IsCustom(req.Type) {
			mu.Lock()
			began = append(began, w.cloud.clk.Now())
			mu.Unlock()
		}
		return do()
	}

	return func(a app) int {
		began = nil
		w.finish(w.submitApp(a))
		most := 0
		for _, at := range began {
			open := slices.DeleteFunc(slices.Clone(began), func(other time.Time) bool { return other.After(at) || at.Sub(other) >= takes })
			most = max(most, len(open))
		}
		return most
	}
}

func TestTheWritersOfASettingInOneStackTakeTurns(t *testing.T) {
	nest := func(w *world, s *appStack, id string, inner object) object {
		kid, nested := w.nesting(resources(inner), nil, nil)
		s.nested = collections.Merge(s.nested, map[string]request.Nested{id: nested["Kid"]})
		return kid
	}
	a := notifying("uploads", false)
	for name, c := range map[string]struct {
		resources func(*world, *appStack) object
		want      int
	}{
		"two resources": {func(*world, *appStack) object { return object{"A": a, "B": a} }, 1},
		"two buckets":   {func(*world, *appStack) object { return object{"A": a, "B": notifying("reports", false)} }, 2},
		"a resource and a nested stack": {func(w *world, s *appStack) object {
			return object{"A": a, "Two": nest(w, s, "Two", object{"B": a})}
		}, 1},
		"two nested stacks that own their buckets": {func(w *world, s *appStack) object {
			one, two := object{"A": notifying("uploads", true)}, object{"B": notifying("reports", true)}
			return object{"One": nest(w, s, "One", one), "Two": nest(w, s, "Two", two)}
		}, 2},
		"two nested stacks": {func(w *world, s *appStack) object {
			return object{"One": nest(w, s, "One", object{"A": a}), "Two": nest(w, s, "Two", object{"B": a})}
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			atOnce := w.writersAtOnce()
			s := appStack{name: "App"}
			s.template = resources(c.resources(w, &s))

			same(w, "the creates at once", c.want, atOnce(deploying(s)))
			same(w, "the deletes at once", c.want, atOnce(destroyed(deploying(s))))
		})
	}
}

func TestTwoCommandsCantWriteTheNotificationsOfABucketAtOnce(t *testing.T) {
	w := newWorld(t)
	subscribe := func(stack, bucket string) runlog.Header {
		return w.finishOnly(w.submit(order{stack: stack, template: one("B", notifying(bucket, false))}))
	}
	first := w.pausedAt("A", order{template: one("A", notifying("uploads", false))})

	w.failed(subscribe("Other", "uploads"), says("has claimed the notifications of a bucket (uploads)"))
	w.succeeded(subscribe("Third", "reports"))

	w.succeeded(w.finish(first))
	w.succeeded(subscribe("Other", "uploads"))
}

func TestStacksThatManageTheirBucketsRunSideBySide(t *testing.T) {
	w := newWorld(t)
	b := subscriber("B", "1", true)
	b.template["Resources"].(object)["B"].(object)["Properties"].(object)["BucketName"] = "reports"
	same(w, "the stacks at once", 2, w.atOnce(deploying(subscriber("A", "1", true), b)))
}

func TestAFailedStackStopsThoseThatWaitForTheirTurn(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create A", script{fails: fails(provider.KindInvalid)})
	w.failed(w.deployAll(subscriber("A", "1", false), subscriber("B", "1", false)))
	empty(w, w.cloud.steps("create B"), "the second stack is not deployed")
}

func TestOneStackAtATimeKeepsTheOrderOfTheApp(t *testing.T) {
	w := newWorld(t)
	stack := func(name string, dependsOn ...string) appStack {
		return appStack{name: name, template: one(name, showing("x")), dependsOn: dependsOn}
	}
	a := deploying(stack("TestData"), stack("TestApi", "TestData"), stack("ProdData"), stack("ProdApi", "ProdData"))
	a.stacks[0].assets = []string{"code"}
	a.options = request.Options{Stacks: 1}
	w.succeeded(w.finish(w.submitApp(a)), calls("create TestData", "create TestApi", "create ProdData", "create ProdApi"))
}
