package local

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// withImage is an app whose stack needs an image.
func withImage(t *testing.T, a assembly.Asset) *assembly.Assembly {
	t.Helper()
	asm := writeApp(t, map[string]object{"S": {"Resources": object{"First": resource("AWS::SSM::Parameter", object{"Type": "String", "Value": "v"})}}}, nil)
	a.ID = "img"
	a.DisplayName = "S/Image"
	a.Kind = assembly.AssetImage
	a.Destinations = []assembly.Destination{{ID: "d", Repository: "images-${AWS::Region}", Tag: "img"}}
	asm.Stacks[0].Assets = append(asm.Stacks[0].Assets, a)
	return asm
}

func TestAnImageIsPublishedToTheSimulatedAccount(t *testing.T) {
	dir := t.TempDir()
	i, err := random.Image(1000, 2)
	if err != nil {
		t.Fatal(err)
	}
	archive := filepath.Join(t.TempDir(), "image.tar")
	ref, err := name.NewTag("x")
	if err != nil {
		t.Fatal(err)
	}
	if err := tarball.WriteToFile(archive, ref, i); err != nil {
		t.Fatal(err)
	}
	p := openPlane(t, Options{Dir: dir, ImageBuilder: "no-such-builder"})
	asm := withImage(t, assembly.Asset{Path: archive, Executable: []string{"sh"}})
	for range 2 {
		if h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy}); h.Result != runlog.ResultSucceeded {
			t.Fatalf("got %s, want SUCCEEDED: %s", h.Result, describeRun(t, p, h))
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "assets/_images/123456789012.us-east-1/images-us-east-1/tags/img.json")); err != nil {
		t.Error(err)
	}
}

func TestAnImageThatNothingCanBuildIsLeftOutUnlessItIsAskedFor(t *testing.T) {
	context := t.TempDir()
	if err := os.WriteFile(filepath.Join(context, "Dockerfile"), []byte("FROM scratch\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	manifest := filepath.Join(t.TempDir(), "S.assets.json")
	if err := os.WriteFile(manifest, []byte(`{"version": "48.0.0", "dockerImages": {"img": {"source": {"directory": "."}, "destinations": {}}}}`), 0o644); err != nil {
		t.Fatal(err)
	}
	p := openPlane(t, Options{Dir: t.TempDir(), ImageBuilder: "no-such-builder"})
	asm := withImage(t, assembly.Asset{Path: context, Manifest: manifest})
	h := submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy, Options: request.Options{BuildImages: true}})
	if h.Result != runlog.ResultFailed || !strings.Contains(describeRun(t, p, h), "no image builder is available") || len(liveKeys(t, p)) > 0 {
		t.Fatalf("with --build: %s", describeRun(t, p, h))
	}
	h = submit(t, p, asm, run.Submission{Command: runlog.CommandDeploy})
	if h.Result != runlog.ResultSucceeded || !strings.Contains(describeRun(t, p, h), "no image builder is available") {
		t.Fatalf("without: %s", describeRun(t, p, h))
	}
}
