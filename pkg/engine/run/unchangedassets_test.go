package run_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// assetApp is a stack whose topics name assets. Reader depends on Middle, which depends on B. The nested stack Kid uses the asset "inner",
// and nothing refers to "loose".
type assetApp struct {
	resources, inner object
	// destinations are those of each asset.
	destinations map[string][]assembly.Destination
	options      request.Options
}

func usingAsset(bucket, key string) object { return topic(object{"DisplayName": bucket + "/" + key}) }

func newAssetApp() *assetApp {
	a := &assetApp{
		resources: object{
			"A": usingAsset("code", "alpha"), "B": usingAsset("code", "beta"),
			"Middle": with(showing("x"), object{"DependsOn": "B"}), "Reader": with(showing("x"), object{"DependsOn": "Middle"}),
		},
		inner:        object{"I": usingAsset("code", "inner")},
		destinations: map[string][]assembly.Destination{},
	}
	for _, name := range []string{"alpha", "beta", "inner", "loose"} {
		a.destinations[name] = []assembly.Destination{{Bucket: "code", Key: name}}
	}
	return a
}

// deployAssets deploys the app, and returns the assets that the deployment has passed to the publisher.
func (w *world) deployAssets(a *assetApp) []string {
	w.Helper()
	names := slices.Sorted(maps.Keys(a.destinations))
	s := request.Stack{StackRef: stackRef("App"), DisplayName: "App", StackSubmitted: request.StackSubmitted{Assets: names, AssetNames: names}}
	all := maps.Clone(a.resources)
	all["Kid"], s.Nested = w.nesting(resources(a.inner), nil, nil)
	s.Nested["Kid"] = request.Nested{TemplateKey: s.Nested["Kid"].TemplateKey, AssetNames: []string{"inner"}}
	s.TemplateKey = w.store(resources(all))
	req := request.Request{
		Version: request.Version, RunID: w.newRunID(), Command: runlog.CommandDeploy,
		Submitted: request.Submitted{Caller: caller, Region: region, CreatedAt: w.clk.Now()},
		Options:   a.options, Stacks: []request.Stack{s},
	}
	for _, name := range names {
		req.Assets = append(req.Assets, request.Asset{ID: name, Asset: assembly.Asset{ID: name, Destinations: a.destinations[name]}})
	}
	clear(w.published)
	h := must(w.engine.Submit(w.Context(), req))(w)
	w.succeeded(w.finish(w.start(h.Execution, h.RunID)))
	return slices.Sorted(maps.Keys(w.published))
}

func TestWhichAssetsARedeployLooksFor(t *testing.T) {
	all := []string{"alpha", "beta", "inner", "loose"}
	for _, c := range []struct {
		name   string
		change func(*world, *assetApp)
		want   []string
	}{
		{"only one that no resource uses, if nothing changes", func(*world, *assetApp) {}, []string{"loose"}},
		{"the new asset of a resource", func(_ *world, a *assetApp) {
			delete(a.destinations, "alpha")
			a.resources["A"], a.destinations["gamma"] = usingAsset("code", "gamma"), []assembly.Destination{{Bucket: "code", Key: "gamma"}}
		}, []string{"gamma", "loose"}},
		{"the asset of a resource that is replaced", func(_ *world, a *assetApp) {
			a.resources["A"] = topic(object{"DisplayName": "code/alpha", "TopicName": "other"})
		}, []string{"alpha", "loose"}},
		{"the asset that a rollback would restore", func(_ *world, a *assetApp) { a.resources["A"] = showing("x") }, []string{"alpha", "loose"}},
		{"an asset in use that a new resource shares", func(_ *world, a *assetApp) { a.resources["C"] = usingAsset("code", "beta") }, []string{"beta", "loose"}},
		{"the asset of a resource on which a changed one depends", func(_ *world, a *assetApp) {
			a.resources["Reader"] = with(showing("y"), object{"DependsOn": "Middle"})
		}, []string{"beta", "loose"}},
		{"the assets of a nested stack that changes", func(_ *world, a *assetApp) { a.inner["J"] = showing("x") }, []string{"inner", "loose"}},
		{"an asset with another bucket", func(_ *world, a *assetApp) { a.destinations["alpha"][0].Bucket = "cod" }, []string{"alpha", "loose"}},
		{"an asset with a second destination", func(_ *world, a *assetApp) {
			a.destinations["alpha"] = append(a.destinations["alpha"], assembly.Destination{Bucket: "copies", Key: "alpha"})
		}, []string{"alpha", "loose"}},
		{"an asset in another region", func(_ *world, a *assetApp) { a.destinations["alpha"][0].Region = "ap-south-1" }, []string{"alpha", "loose"}},
		{"all, if images must be built", func(_ *world, a *assetApp) { a.options.BuildImages = true }, all},
		{"those of a stack whose state another tool has written", func(w *world, _ *assetApp) {
			rec, etag, err := w.states.Load(w.Context(), "App", region)
			if err != nil {
				w.Fatal(err)
			}
			rec.Resources["Reader"].Properties["DisplayName"] = "theirs"
			must(w.states.Save(w.Context(), rec, etag))(w)
		}, []string{"alpha", "beta", "loose"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			w, a := newWorld(t), newAssetApp()
			if first := w.deployAssets(a); !slices.Equal(first, all) {
				t.Fatalf("the first deploy looked for %q", first)
			}
			c.change(w, a)
			if got := w.deployAssets(a); !slices.Equal(got, c.want) {
				t.Errorf("looked for %q, want %q", got, c.want)
			}
		})
	}
}
