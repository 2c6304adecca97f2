package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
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
