//go:build releasedata

package main

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeaws"
	"github.com/slipway-cdk/slipway/internal/testsupport/releases/fakeplane"
	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/setup/planecode"
)

// writeFileAsset writes the asset manifest {name}.assets into a cloud assembly. Its only asset has the key {name}.html.
func (u *user) writeFileAsset(dir, name, bucket string) {
	u.write("project/"+dir+"/"+name+".assets.json", `{"version": "48.0.0",
		"files": {"`+name+`": {"source": {"path": "asset.`+name+`.html", "packaging": "file"},
			"destinations": {"d": {"bucketName": "`+bucket+`", "objectKey": "`+name+`.html"}}}}}`)
	u.write("project/"+dir+"/asset."+name+".html", "<html>"+name+"</html>")
}

// publishToCustomStorage publishes an asset to the storage of eu-north-1, which registers the state bucket there.
func (a *account) publishToCustomStorage(u *user) {
	a.With(func(c *fakeaws.Contents) { c.Buckets["own-assets"] = map[string]fakeaws.Object{} })
	u.writeAssembly("apps/stored", []stack{{
		name: "stored", environment: fakeaws.Account + "/eu-north-1", dependencies: []string{"stored.assets"},
		template: `{"Resources": {"App": ` + app("stored", `"stored.html"`) + `}}`,
	}}, "stored.assets")
	u.writeFileAsset("apps/stored", "stored", releases.CDKBucket)
	u.run("deploy --app apps/stored --yes")
	u.run("destroy --app apps/stored --yes")
}

// uploadFunctionCode uploads the archive of a function, as `slipway bootstrap` does for the functions of a control plane.
func (a *account) uploadFunctionCode(ctx context.Context, u *user) {
	a.With(func(c *fakeaws.Contents) { c.Buckets[releases.CodeBucket] = map[string]fakeaws.Object{} })
	u.writeAssembly("apps/plane", []stack{{name: "plane", dependencies: []string{"code.assets"}, template: `{"Resources": {}}`}}, "code.assets")
	u.write("project/apps/plane/code.assets.json", `{"version": "48.0.0",
		"files": {"code": {"source": {"path": "asset.code", "packaging": "zip"},
			"destinations": {"d": {"bucketName": "`+releases.CodeBucket+`", "objectKey": "code.zip"}}}}}`)
	u.write("project/apps/plane/asset.code/asset.program", "the program")
	stack := must(assembly.Read(u.path("project/apps/plane"))).Stacks[0]
	clients := &accounts.Accounts{Base: fakeplane.Config(a), Own: fakeaws.Account, Clock: clock.Real{}, Direct: true}
	env := asset.Env{Account: fakeaws.Account, Region: fakeaws.Region}
	check(planecode.Upload(ctx, stack, descriptor.DefaultName, env, clients.AssetBuckets()))
}
