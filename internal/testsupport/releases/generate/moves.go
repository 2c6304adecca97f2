//go:build releasedata

package main

import (
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

// writeMovingApp writes one of four commits of an app to apps/moves{commit}.
//
//  1. The stack "origin" has a secret, a resource with an asset and, except with --local, a custom resource with a NoEcho attribute.
//  2. The file of moves renames the secret and the custom resource.
//  3. The resource with the asset is in the stack "target".
//  4. The file renames the secret again. The new stack "stranger" has the same asset.
func (u *user) writeMovingApp(commit int) {
	const page = `, "Page": {"Type": "AWS::AppConfig::Application", "Metadata": {"Page": "moved.html"}, "Properties": {"Name": "page"}}`
	dir := fmt.Sprint("apps/moves", commit)
	secretID := []string{"First", "Second", "Second", "Third"}[commit-1]
	customID := fakeaws.SecretResource + "Key"
	var entries []string
	if commit >= 2 {
		customID = fakeaws.SecretResource + "Token"
		entries = append(entries, `{"from": "origin.First", "to": "origin.Second"}`)
	}
	if commit >= 4 {
		entries = append(entries, `{"from": "origin.Second", "to": "origin.Third"}`)
	}
	origin := `"` + secretID + `": ` + secret("moving", `"SecretString": "test"`)
	if u.mode != releases.Local {
		origin += `, "` + customID + `": {"Type": "Custom::Token", "Properties": {"ServiceToken": "` + handlerTopic + `"}},
			"Reader": ` + app("token-reader", `{"Fn::GetAtt": ["`+customID+`", "Token"]}`)
		entries = append(entries, `{"from": "origin.`+fakeaws.SecretResource+`Key", "to": "origin.`+fakeaws.SecretResource+`Token"}`)
	}
	if commit >= 2 {
		u.write("project/"+dir+"/slipway.moves.json", "// The file may have comments.\n{\"moves\": ["+strings.Join(entries, ", ")+",]}\n")
	}

	assets := []string{"moved.assets"}
	target := `"App": ` + app("target", `"created"`)
	resources := func(list string) string { return `{"Resources": {` + list + `}}` }
	list := []stack{{name: "origin", template: resources(origin + page), dependencies: assets}, {name: "target", template: resources(target)}}
	if commit >= 3 {
		list = []stack{{name: "origin", template: resources(origin)}, {name: "target", template: resources(target + page), dependencies: assets}}
	}
	if commit >= 4 {
		list = append(list, stack{name: "stranger", template: resources(`"App": ` + app("stranger", `"moved.html"`)), dependencies: assets})
	}
	u.writeAssembly(dir, list, assets...)
	u.writeFileAsset(dir, "moved", assetBucket)
}

// moveResources deploys the first two commits of writeMovingApp, and applies the third with a refactor. The fourth is left to the tests.
func (u *user) moveResources() {
	for commit := 1; commit <= 4; commit++ {
		u.writeMovingApp(commit)
	}
	u.run("deploy --all --app apps/moves1 --yes")
	u.run("deploy --all --app apps/moves2 --yes")
	u.run("refactor --app apps/moves3 --move origin.Page=target.Page --yes")
}

// moveConstructs deploys two stacks of an app whose file of moves renames a construct in every stack. The entry has moved a secret of the
// stack "served". It no longer applies to the stack "passed", which was deployed with only its source. The last commit is left to the tests.
func (u *user) moveConstructs() {
	secrets := func(name string, paths ...string) stack {
		var resources []string
		for _, path := range paths {
			resources = append(resources, fmt.Sprintf(`%q: {"Type": "AWS::SecretsManager::Secret", "Properties": {"SecretString": "test"},
				"Metadata": {"aws:cdk:path": "%s/%s/Resource"}}`, uniqueid.Of(strings.Split(path+"/Resource", "/")), name, path))
		}
		return stack{name: name, template: `{"Resources": {` + strings.Join(resources, ", ") + `}}`}
	}
	const dir = "apps/constructs"
	deploy := func(served ...string) {
		u.writeAssembly(dir, []stack{secrets("served", served...), secrets("passed", "Old/Key")})
		u.run("deploy --all --app " + dir + " --yes")
	}
	deploy("Old/Key")
	u.write("project/"+dir+"/slipway.moves.json", `{"version": 2, "moves": [{"from": "*/Old", "to": "*/New"}]}`)
	deploy("New/Key")
	deploy("New/Key", "Old/Later")
	u.writeAssembly(dir, []stack{secrets("served", "New/Key", "Old/Later", "New/Later"), secrets("passed", "New/Key")})
}

// beginMove leaves a deploy of the fourth commit that has stored its moves, and has not applied them.
func (a *account) beginMove(u *user) {
	a.holdingMoves.Store(true)
	const file = "/moves.json"
	before := a.count(fakeplane.StateBucket, file)
	u.kill("deploy origin --app apps/moves4 --yes --wait-for-lock 2h", func() {
		await("the moves of the deployment", func() bool { return a.count(fakeplane.StateBucket, file) > before })
	})
}
