package run_test

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func warnsOfOldDeployment(h runlog.Header) bool {
	return slices.ContainsFunc(h.Diagnostics, func(d diag.Diagnostic) bool { return d.Code == "api_not_deployed" })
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

func TestAnAPIThatKeepsItsDeploymentIsNamed(t *testing.T) {
	get := func(uri string) object { return object{"Get": restMethod(ref("Api"), uri)} }
	document := func(title string) object {
		return object{"Api": typed("ApiGateway::RestApi", object{"Body": object{"info": object{"title": title}}})}
	}
	described := with(get("a"), object{"Api": typed("ApiGateway::RestApi", object{"Name": "api", "Description": "new"})})
	for name, c := range map[string]struct {
		before, after object
		warns         bool
	}{
		"a method changes":            {restAPI("Snapshot", get("a")), restAPI("Snapshot", get("b")), true},
		"a method is added":           {restAPI("Snapshot", nil), restAPI("Snapshot", get("a")), true},
		"a method is removed":         {restAPI("Snapshot", get("a")), restAPI("Snapshot", nil), true},
		"an OpenAPI document changes": {restAPI("Snapshot", document("a")), restAPI("Snapshot", document("b")), true},
		"an integration changes":      {webSocketAPI("a", false), webSocketAPI("b", false), true},
		"there is a new deployment":   {restAPI("Snapshot", get("a")), restAPI("Snapshot2", get("b")), false},
		"no method changes":           {restAPI("Snapshot", get("a")), restAPI("Snapshot", described), false},
		"the method is another API's": {restAPI("Snapshot", nil), restAPI("Snapshot", object{"Get": restMethod("other", "a")}), false},
		"the API deploys itself":      {webSocketAPI("a", true), webSocketAPI("b", true), false},
	} {
		w := newWorld(t, name)
		same(w, "the warning of the first deploy", false, warnsOfOldDeployment(w.deployAll(appStack{name: "App", template: c.before})))
		h := w.deployAll(appStack{name: "App", template: c.after})
		w.succeeded(h)
		same(w, "the warning", c.warns, warnsOfOldDeployment(h))
	}
}

func TestTheDeploymentOfAnAPIInAnotherStackIsNamed(t *testing.T) {
	w := newWorld(t)
	stacks := func(uri string) app {
		return deploying(
			appStack{name: "Api", template: publishing(restAPI("Snapshot", nil), ref("Api"))},
			appStack{name: "App", template: one("Get", restMethod(importOf("out"), uri))},
		)
	}
	w.succeeded(w.finish(w.submitApp(stacks("a"))))
	w.succeeded(w.finish(w.submitApp(stacks("b"))), advises("`slipway deploy "+account+"/"+region+"/Api --exclusively --recreate Snapshot`"))
	recreating := stacks("c")
	recreating.options = request.Options{Recreate: []string{"Snapshot"}}
	same(w, "the warning with --recreate", false, warnsOfOldDeployment(w.finish(w.submitApp(recreating))))
}
