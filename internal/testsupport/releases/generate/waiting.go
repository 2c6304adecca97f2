//go:build releasedata

package main

import (
	"slices"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
)

// This file leaves runs of a control plane that wait for a handler or a write, so that a later version has to finish them from their plans and waves.

// customResource returns the template JSON of a custom resource.
func customResource(size string) string {
	return `{"Type": "Custom::Token", "Properties": {"ServiceToken": "` + handlerTopic + `", "Size": "` + size + `"}}`
}

// awaitRequest waits for the nth request that the handler of a custom resource gets, and returns it.
func (a *account) awaitRequest(logicalID string, n int) fakeaws.CustomRequest {
	var requests []fakeaws.CustomRequest
	await("a request for "+logicalID, func() bool {
		a.With(func(c *fakeaws.Contents) { requests = slices.Clone(c.CustomRequests) })
		requests = slices.DeleteFunc(requests, func(r fakeaws.CustomRequest) bool { return r.LogicalResourceID != logicalID })
		return len(requests) >= n
	})
	return requests[n-1]
}

// respond responds to one request while the handlers are stalled.
func (a *account) respond(logicalID string, n int) {
	request := a.awaitRequest(logicalID, n)
	a.With(func(c *fakeaws.Contents) { c.Respond(request) })
}

// beginRollback leaves a rollback that waits for a handler, which returns its secret attribute only for a Create.
func (a *account) beginRollback(u *user) {
	const id = fakeaws.CreateOnlySecretResource
	original := `"` + id + `": ` + customResource("small")
	u.writeStack("reverting", original)
	first := u.detach("deploy --app apps/reverting --yes")
	a.respond(id, 1)
	u.run("runs watch " + first)

	u.writeStack("reverting", `"`+id+`": `+customResource("large")+`, `+failingAfter(id))
	u.detach("deploy --app apps/reverting --yes --disable-validation")
	a.respond(id, 2)
	a.awaitRequest(id, 3)

	u.writeStack("reverting", original+`, "App": `+app("reverting", `{"Fn::GetAtt": ["`+id+`", "Token"]}`))
}

// beginRecordingPaths leaves a deploy whose plan has the construct path of an unchanged resource, which the state lacks.
func (a *account) beginRecordingPaths(u *user) {
	const unchanged = `"Type": "AWS::AppConfig::Application", "Properties": {"Name": "pathless"}`
	u.writeStack("pathless", `"App": {`+unchanged+`}`)
	u.run("deploy --app apps/pathless --yes")

	u.writeStack("pathless", `"App": {`+unchanged+`, "Metadata": {"aws:cdk:path": "pathless/Shop/Resource"}}, "Added": `+customResource("small"))
	u.detach("deploy --app apps/pathless --yes")
	a.awaitRequest("Added", 1)
}

// beginStateChange leaves a state command that has stored its change in its task file, and has not applied it.
func (a *account) beginStateChange(u *user) {
	kept := `"App": ` + app("unsaved", `"created"`)
	u.writeStack("unsaved", kept+`, "Removed": `+app("unsaved", `"removed"`))
	u.run("deploy --app apps/unsaved --yes")
	u.writeStack("unsaved", kept)

	a.holdingState.Store(true)
	u.kill("state rm unsaved Removed --yes", func() {
		await("the pending change", func() bool { return a.stores(`"changes":[{"stack":`) })
	})
}
