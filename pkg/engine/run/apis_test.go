package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// snapshotOf returns the physical ID of a stack's deployment Snapshot, or "".
func snapshotOf(w *world, stack string) string {
	if r := w.record(stack).Resources["Snapshot"]; r != nil {
		return r.PhysicalID
	}
	return ""
}

func restMethod(api any, uri string) object {
	return typed("ApiGateway::Method", object{
		"RestApiId": api, "ResourceId": "root", "HttpMethod": "GET", "Integration": object{"Type": "HTTP_PROXY", "Uri": uri},
	})
}

// restAPI has a deployment with the given logical ID.
func restAPI(deployment string, more object) object {
	return resources(with(object{
		"Api": typed("ApiGateway::RestApi", object{"Name": "api"}), deployment: typed("ApiGateway::Deployment", object{"RestApiId": ref("Api")}),
	}, more))
}

func webSocketAPI(uri string, autoDeploy bool) object {
	return resources(object{
		"Api":      typed("ApiGatewayV2::Api", object{"Name": "api"}),
		"Target":   typed("ApiGatewayV2::Integration", object{"ApiId": ref("Api"), "IntegrationType": "HTTP_PROXY", "IntegrationUri": uri}),
		"Snapshot": typed("ApiGatewayV2::Deployment", object{"ApiId": ref("Api")}),
		"Stage":    typed("ApiGatewayV2::Stage", object{"ApiId": ref("Api"), "StageName": "prod", "AutoDeploy": autoDeploy}),
	})
}

func TestAChangedRouteReplacesTheDeploymentOfItsAPI(t *testing.T) {
	get := func(uri string) object { return object{"Get": restMethod(ref("Api"), uri)} }
	document := func(title string) object {
		return object{"Api": typed("ApiGateway::RestApi", object{"Body": object{"info": object{"title": title}}})}
	}
	described := with(get("a"), object{"Api": typed("ApiGateway::RestApi", object{"Name": "api", "Description": "new"})})
	pinned := object{"Snapshot": typed("ApiGateway::Deployment", object{"RestApiId": ref("Api")})}
	private := with(get("a"), object{"Api": typed("ApiGateway::RestApi", object{"Name": "api", "Policy": object{"Statement": []any{}}})})
	response := with(get("a"), object{"Denied": typed("ApiGateway::GatewayResponse", object{"RestApiId": ref("Api"), "ResponseType": "ACCESS_DENIED"})})
	for name, c := range map[string]struct {
		before, after object
		replaces      bool
	}{
		"a method changes":            {restAPI("Snapshot", get("a")), restAPI("Snapshot", get("b")), true},
		"a method is added":           {restAPI("Snapshot", nil), restAPI("Snapshot", get("a")), true},
		"a method is removed":         {restAPI("Snapshot", get("a")), restAPI("Snapshot", nil), true},
		"an OpenAPI document changes": {restAPI("Snapshot", document("a")), restAPI("Snapshot", document("b")), true},
		"an integration changes":      {webSocketAPI("a", false), webSocketAPI("b", false), true},
		"the policy changes":          {restAPI("Snapshot", get("a")), restAPI("Snapshot", private), true},
		"a gateway response is added": {restAPI("Snapshot", get("a")), restAPI("Snapshot", response), true},
		"there is a new deployment":   {restAPI("Snapshot", get("a")), restAPI("Snapshot2", with(get("b"), pinned)), false},
		"no method changes":           {restAPI("Snapshot", get("a")), restAPI("Snapshot", described), false},
		"the method is another API's": {restAPI("Snapshot", nil), restAPI("Snapshot", object{"Get": restMethod("other", "a")}), false},
		"the API deploys itself":      {webSocketAPI("a", true), webSocketAPI("b", true), false},
	} {
		w := newWorld(t, name)
		w.succeeded(w.deployAll(appStack{name: "App", template: c.before}))
		first := snapshotOf(w, "App")

		w.succeeded(w.deployAll(appStack{name: "App", template: c.after}))
		second := snapshotOf(w, "App")
		same(w, "the deployment is replaced", c.replaces, second != first)

		w.succeeded(w.deployAll(appStack{name: "App", template: c.after}))
		same(w, "the deployment after another deploy", second, snapshotOf(w, "App"))
	}
}

func TestANewDeploymentIsNotCreatedBeforeItsRoutes(t *testing.T) {
	for name, after := range map[string]object{"update Get": {"Get": restMethod(ref("Api"), "b")}, "delete Get": nil} {
		w := newWorld(t, name)
		w.succeeded(w.deployAll(appStack{name: "App", template: restAPI("Snapshot", object{"Get": restMethod(ref("Api"), "a")})}))
		first := snapshotOf(w, "App")
		w.cloud.script(name, script{fails: fails(provider.KindInvalid)})

		stopping := deploying(appStack{name: "App", template: restAPI("Snapshot", after)})
		stopping.options = request.Options{NoRollback: true}
		w.failed(w.finish(w.submitApp(stopping)))

		same(w, "the deployment", first, snapshotOf(w, "App"))
	}
}

func TestTheRoutesOfALaterStackAreServedByASecondDeploy(t *testing.T) {
	for name, deployment := range map[string]string{"the deployment stays": "Snapshot", "a new deployment comes too early": "Earlier"} {
		w := newWorld(t, name)
		deploy := func(deployment, uri string) runlog.Header {
			return w.deployAll(
				appStack{name: "Api", template: publishing(restAPI(deployment, nil), ref("Api"))},
				appStack{name: "App", template: one("Get", restMethod(importOf("out"), uri))},
			)
		}
		deploy(deployment, "a") // The first deployment lacks the route.
		w.succeeded(deploy(deployment, "a"))

		h := deploy("Snapshot", "b")
		same(w, "the result", runlog.ResultPartial, h.Result)
		same(w, "the failure is not_in_force", true, h.Failure.HasCode(codes.NotInForce))
		outdated := snapshotOf(w, "Api")

		w.succeeded(deploy("Snapshot", "b"))
		current := snapshotOf(w, "Api")
		same(w, "the deployment is replaced", true, current != outdated)

		w.succeeded(deploy("Snapshot", "b"))
		same(w, "the deployment after a third deploy", current, snapshotOf(w, "Api"))
	}
}

func TestRoutesAreNotServedWhileTheStackOfTheirDeploymentIsNotSelected(t *testing.T) {
	api := func(deployment string) appStack {
		return appStack{name: "Api", template: publishing(restAPI(deployment, nil), ref("Api"))}
	}
	app := func(uri string) appStack {
		return appStack{name: "App", template: one("Get", restMethod(importOf("out"), uri))}
	}
	for name, repair := range map[string][]appStack{
		"both stacks are deployed":      {api("Snapshot"), app("b")},
		"the API gets a new deployment": {api("Later")},
		"the route is restored":         {app("a")},
	} {
		w := newWorld(t, name)
		w.deployAll(api("Snapshot"), app("a")) // The first deployment lacks the route.
		w.succeeded(w.deployAll(api("Snapshot"), app("a")))
		w.succeeded(w.deployAll(app("a")))
		first := snapshotOf(w, "Api")

		for range 2 {
			h := w.deployAll(app("b"))
			same(w, "the result", runlog.ResultPartial, h.Result)
			same(w, "the failure is not_in_force", true, h.Failure.HasCode(codes.NotInForce))
		}

		w.succeeded(w.deployAll(repair...))
		same(w, "the deployment is replaced", repair[0].name == "Api", snapshotOf(w, "Api") != first)
		if repair[0].name == "Api" {
			w.succeeded(w.deployAll(app("b")))
		}
	}
}

func TestAStageWithAutoDeployServesTheRoutesOfAnotherStack(t *testing.T) {
	for autoDeploy, want := range map[bool]runlog.Result{true: runlog.ResultSucceeded, false: runlog.ResultPartial} {
		w := newWorld(t, string(want))
		app := func(uri string) appStack {
			properties := object{"ApiId": importOf("out"), "IntegrationType": "HTTP_PROXY", "IntegrationUri": uri}
			return appStack{name: "App", template: one("Target", typed("ApiGatewayV2::Integration", properties))}
		}
		api := appStack{name: "Api", template: publishing(webSocketAPI("a", autoDeploy), ref("Api"))}
		same(w, "the result of the first deploy", want, w.deployAll(api, app("a")).Result)
		w.succeeded(w.deployAll(api, app("a")))

		same(w, "the result", want, w.deployAll(app("b")).Result)
	}
}

// splitAPI returns a stack with an API and its deployment, and a later one with a route.
func splitAPI() []appStack {
	return []appStack{
		{name: "Api", template: publishing(restAPI("Snapshot", nil), ref("Api"))},
		{name: "App", template: one("Get", restMethod(importOf("out"), "a"))},
	}
}

func TestTheFirstDeployOfASplitAPIIsPartial(t *testing.T) {
	w := newWorld(t)

	same(w, "the result", runlog.ResultPartial, w.deployAll(splitAPI()...).Result)
	outdated := snapshotOf(w, "Api")

	w.succeeded(w.deployAll(splitAPI()...))
	same(w, "the deployment is replaced", true, snapshotOf(w, "Api") != outdated)
}

func TestADestroyIsPartialWhileAStageServesItsRoutes(t *testing.T) {
	for want, stacks := range map[runlog.Result][]string{runlog.ResultPartial: {"App"}, runlog.ResultSucceeded: {"Api", "App"}} {
		w := newWorld(t)
		w.deployAll(splitAPI()...)
		w.succeeded(w.deployAll(splitAPI()...))

		same(w, "the result", want, w.destroyStacks(stacks...).Result)
	}
}

func TestAChangedRouteOfAnotherToolsAPIIsPartial(t *testing.T) {
	w := newWorld(t)
	route := func(uri string) appStack {
		return appStack{name: "App", template: one("Get", restMethod("foreign", uri))}
	}
	w.succeeded(w.deployAll(route("a")))

	same(w, "the result", runlog.ResultPartial, w.deployAll(route("b")).Result)
}
