package remote_test

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload/uploadtest"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// fakeRegistry is an in-process image registry that counts the pushes that it receives.
type fakeRegistry struct {
	image.Remote
	host string

	mu sync.Mutex
	// layers and tags count how many times each digest and each tag was written.
	layers, tags map[string]int
	// layersLeft is how many more layers the registry accepts before it starts to drop every connection. A negative value means no limit.
	layersLeft int
}

// accept sets layersLeft. The handler of an interrupted push may still be running.
func (r *fakeRegistry) accept(layers int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.layersLeft = layers
}

func newRegistry(t *testing.T) *fakeRegistry {
	t.Helper()
	r := &fakeRegistry{layers: map[string]int{}, tags: map[string]int{}, layersLeft: -1}
	real := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		digest := q.URL.Query().Get("digest")
		r.mu.Lock()
		broken := q.Method == http.MethodPatch && r.layersLeft == 0
		if q.Method == http.MethodPatch && r.layersLeft > 0 {
			r.layersLeft--
		}
		r.mu.Unlock()
		if broken {
			_, _ = io.CopyN(io.Discard, q.Body, 100)
			panic(http.ErrAbortHandler) // simulate a dropped connection
		}
		real.ServeHTTP(w, q)
		r.mu.Lock()
		defer r.mu.Unlock()
		switch {
		case q.Method == http.MethodPut && digest != "":
			r.layers[digest]++
		case q.Method == http.MethodPut && strings.Contains(q.URL.Path, "/manifests/"):
			r.tags[q.URL.Path]++
		}
	}))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	t.Cleanup(server.Close)
	r.host = strings.TrimPrefix(server.URL, "http://")
	r.Remote = image.Remote{
		Find: func(_ context.Context, at image.Place) (name.Repository, authn.Authenticator, error) {
			repository, err := name.NewRepository(r.host + "/" + at.Repository)
			return repository, authn.Anonymous, err
		},
		Retry: &remote.Backoff{Duration: time.Microsecond, Factor: 1, Steps: 2},
	}
	return r
}

// has checks that the registry has received an image, and that each part was pushed exactly once.
func (r *fakeRegistry) has(t *testing.T, repository, tag string, want v1.Image) {
	t.Helper()
	ref, err := name.NewTag(r.host + "/" + repository + ":" + tag)
	if err != nil {
		t.Fatal(err)
	}
	got, err := remote.Image(ref)
	if err != nil {
		t.Fatal(err)
	}
	ids := func(i v1.Image) string {
		c, err := i.ConfigFile()
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(c.RootFS.DiffIDs)
	}
	if ids(got) != ids(want) {
		t.Errorf("it has the layers %s, want %s", ids(got), ids(want))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for digest, n := range r.layers {
		if n != 1 {
			t.Errorf("%s has arrived %d times", digest, n)
		}
	}
	for path, n := range r.tags {
		if n != 1 {
			t.Errorf("%s was written %d times", path, n)
		}
	}
}

// imageApp returns an app whose stack needs the container image in the given archive.
func imageApp(archive string) map[string]string {
	return map[string]string{
		"manifest.json":     testfiles.Manifest(webStack()),
		"web.template.json": `{"Resources": {"Topic": {"Type": "AWS::SNS::Topic"}}}`,
		"web.assets.json": `{"version": "48.0.0", "dockerImages": {
			"server": {"displayName": "Web/Server", "source": {"executable": ["sh", "-c", "docker load -i \"$1\" | tail -n 1 | sed \"s/Loaded image[^:]*: //g\"", "cdk-tarball-image-asset", "asset.server.tar"]},
				"destinations": {"d": {"repositoryName": "images-${AWS::AccountId}", "imageTag": "server"}}}}}`,
		"asset.server.tar": archive,
	}
}

// archived builds a three-layer image and saves it in the format of `docker save`.
func archived(t *testing.T, seed int64) (v1.Image, string) {
	t.Helper()
	i, err := random.Image(200_000, 3, random.WithSource(rand.NewSource(seed)))
	if err != nil {
		t.Fatal(err)
	}
	ref, err := name.NewTag("server:1")
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if err := tarball.Write(ref, i, &b); err != nil {
		t.Fatal(err)
	}
	return i, b.String()
}

func newImageWorld(t *testing.T) (*world, *fakeRegistry) {
	t.Helper()
	w := newWorld(t)
	r := newRegistry(t)
	w.plane.Engine.Uploads.(*admission.Publisher).Registry = r
	return w, r
}

func TestAnImageThatIsInterruptedAtEveryLayerArrivesOnce(t *testing.T) {
	w, r := newImageWorld(t)
	want, archive := archived(t, 1)
	asm := w.synthesized(imageApp(archive))
	me := w.as(ann)
	me.Images = &image.Builder{Command: "no-such-builder", TempDir: t.TempDir()}
	deploy := func() (string, error) {
		return me.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
	}
	// Interrupt the upload to the control plane.
	for range 3 {
		var most atomic.Int32
		most.Store(1)
		w.bucket.Fail = func(call, key string) error {
			if call == "PutObject" && strings.Contains(key, "/images/sha256/") && most.Add(-1) < 0 {
				return uploadtest.Status(http.StatusServiceUnavailable)
			}
			return nil
		}
		if _, err := deploy(); err == nil {
			t.Fatal("a deploy whose upload breaks off has begun")
		}
	}
	w.bucket.Fail = nil
	// Interrupt the push to the registry.
	for n := range 4 { // three layers, and the configuration
		r.accept(min(n, 1))
		id, err := deploy()
		if err != nil {
			t.Fatal(err)
		}
		if h := w.header(id); h.Failure == nil || h.Failure.LogicalID != "Web/Server" {
			t.Errorf("the run ended as %s: %+v", h.Result, h.Failure)
		}
		if len(r.tags) > 0 || len(w.stateKeys()) > 0 {
			t.Fatalf("the image is tagged, or the stack begun, before all layers are there: %v", r.tags)
		}
	}
	r.accept(-1)
	w.forbidUploads()
	id, err := deploy()
	if err != nil {
		t.Fatal(err)
	}
	if h := w.header(id); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, h.Failure)
	}
	r.has(t, "images-"+w.account(), "server", want)

	// Another deploy builds nothing and sends nothing.
	if id, err = deploy(); err != nil {
		t.Fatal(err)
	}
	if h := w.header(id); h.Result != runlog.ResultSucceeded {
		t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, h.Failure)
	}
	r.has(t, "images-"+w.account(), "server", want)
}

func TestAnImageForTwoPlatformsArrivesWithBoth(t *testing.T) {
	dir := t.TempDir()
	path, err := layout.Write(dir, empty.Index)
	if err != nil {
		t.Fatal(err)
	}
	for seed, architecture := range []string{"amd64", "arm64"} {
		i, _ := archived(t, int64(seed))
		if err := path.AppendImage(i, layout.WithPlatform(v1.Platform{OS: "linux", Architecture: architecture})); err != nil {
			t.Fatal(err)
		}
	}
	var archive strings.Builder
	files := tar.NewWriter(&archive)
	if err := errors.Join(files.AddFS(os.DirFS(dir)), files.Close()); err != nil {
		t.Fatal(err)
	}
	w, r := newImageWorld(t)
	asm := w.synthesized(imageApp(archive.String()))
	me := w.as(ann)
	me.Images = &image.Builder{Command: "no-such-builder", TempDir: t.TempDir()}
	for range 2 {
		id, err := me.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy})
		if err != nil {
			t.Fatal(err)
		}
		if h := w.header(id); h.Result != runlog.ResultSucceeded {
			t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, h.Failure)
		}
		me.Images = nil // the second deploy must find the uploaded image
	}
	ref, err := name.NewTag(r.host + "/images-" + w.account() + ":server")
	if err != nil {
		t.Fatal(err)
	}
	index, err := remote.Index(ref)
	if err != nil {
		t.Fatal(err)
	}
	if listed, err := index.IndexManifest(); err != nil || len(listed.Manifests) != 2 {
		t.Errorf("the registry has %+v, %v; want two platforms", listed, err)
	}
	for digest, n := range r.layers {
		if n != 1 || len(r.layers) != 8 {
			t.Errorf("%s has arrived %d times among %d; want six layers and two configurations once each", digest, n, len(r.layers))
		}
	}
}

// forbidUploads fails the test if an assembly or an image is uploaded from now on. Requests and their results may still be written.
func (w *world) forbidUploads() {
	w.bucket.Fail = func(call, key string) error {
		writes := strings.HasPrefix(call, "Put") || strings.HasPrefix(call, "Upload")
		if writes && (strings.Contains(key, "/assemblies/") || strings.Contains(key, "/images/")) {
			w.Errorf("%s was uploaded", key)
		}
		return nil
	}
}

func (w *world) account() string { a, _, _ := w.plane.Identity(w.ctx); return a }

func TestAPipelinesUploadContainsImages(t *testing.T) {
	want, archive := archived(t, 2)
	bare := imageApp("")
	delete(bare, "asset.server.tar")
	bare["web.assets.json"] = strings.Replace(bare["web.assets.json"], "cdk-tarball-image-asset", "made otherwise", 1)
	laidOut := maps.Clone(bare)
	file := filepath.Join(t.TempDir(), "image.tar")
	if err := os.WriteFile(file, []byte(archive), 0o600); err != nil {
		t.Fatal(err)
	}
	i, err := image.FromArchive(t.Context(), file, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()
	described, err := image.Layout(map[string]*image.Image{"server": i})
	if err != nil {
		t.Fatal(err)
	}
	for name, body := range described {
		laidOut[name] = string(body)
	}
	for _, l := range i.Layers {
		body, err := os.ReadFile(l.File)
		if err != nil {
			t.Fatal(err)
		}
		laidOut[image.LayoutBlob(l.Digest)] = string(body)
	}
	damaged := maps.Clone(laidOut)
	damaged[image.LayoutBlob(i.Layers[0].Digest)] = "something else"
	for _, c := range []struct {
		name  string
		files map[string]string
		want  string
	}{
		{"as an archive of docker's", imageApp(archive), ""},
		{"in OCI's layout", laidOut, ""},
		{"with a layer that is not what it says", damaged, "Web/Server"},
		{"not at all", bare, "does not hold the container image Web/Server"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w, r := newImageWorld(t)
			w.policy(`{"version": 1, "rules": [{"inboxes": ["web"], "stacks": ["*"]}]}`)
			x := inboxExecution(w, "web", "app.zip", zipped(t, c.files))
			w.startUpload(x)
			h := w.header(x.RunID)
			if c.want == "" {
				if h.Result != runlog.ResultSucceeded {
					t.Fatalf("got %s, want SUCCEEDED: %+v %v", h.Result, h.Failure, h.Diagnostics)
				}
				r.has(t, "images-"+w.account(), "server", want)
				return
			}
			if text := fmt.Sprint(h.Failure, h.Diagnostics); h.Result != runlog.ResultFailed || !strings.Contains(text, c.want) || len(r.tags) > 0 || len(w.stateKeys()) > 0 {
				t.Errorf("got %s %s; want a failure that says %q and leaves no image or state", h.Result, text, c.want)
			}
		})
	}
}

func TestImagesArePublishedOnTheirOwnAndLeftOut(t *testing.T) {
	w, r := newImageWorld(t)
	want, archive := archived(t, 3)
	asm := w.synthesized(imageApp(archive))
	me := w.as(ann)
	me.Images = &image.Builder{Command: "no-such-builder", TempDir: t.TempDir()}
	for _, c := range []struct {
		options request.Options
		records int
	}{{request.Options{AssetsOnly: true}, 0}, {request.Options{SkipAssets: true}, 1}} {
		if c.options.SkipAssets {
			w.forbidUploads()
		}
		id, err := me.Submit(w.ctx, asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy, Options: c.options})
		if err != nil {
			t.Fatal(err)
		}
		if h := w.header(id); h.Result != runlog.ResultSucceeded || len(w.stateKeys()) != c.records {
			t.Fatalf("%+v: %+v, records %v", c.options, h.Failure, w.stateKeys())
		}
		r.has(t, "images-"+w.account(), "server", want)
	}
}
