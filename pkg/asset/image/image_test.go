package image

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// saved writes an image to an archive in the format of `docker save`, and returns the path.
func saved(t *testing.T, i v1.Image) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "image.tar")
	ref, err := name.NewTag("x:1")
	if err != nil {
		t.Fatal(err)
	}
	if err := tarball.WriteToFile(file, ref, i); err != nil {
		t.Fatal(err)
	}
	return file
}

func fromArchive(t *testing.T, file string) *Image {
	t.Helper()
	i, err := FromArchive(t.Context(), file, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(i.Close)
	return i
}

func TestAnArchiveGivesTheSameImageEveryTime(t *testing.T) {
	file := saved(t, sample())
	one, two := fromArchive(t, file), fromArchive(t, file)
	if !bytes.Equal(one.Manifest, two.Manifest) || len(one.Layers) != 3 {
		t.Errorf("the manifests are\n%s\n%s", one.Manifest, two.Manifest)
	}
	whole, err := one.v1Image(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Image(whole); err != nil {
		t.Error(err)
	}
}

func TestInvalidImageArchivesAreRejected(t *testing.T) {
	packed := func(headers ...tar.Header) string {
		file := filepath.Join(t.TempDir(), "bad.tar")
		f, err := os.Create(file)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		w := tar.NewWriter(f)
		for _, h := range headers {
			if err := w.WriteHeader(&h); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		return file
	}
	text := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(text, []byte(strings.Repeat("no archive ", 100)), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, file, want string }{
		{"a path that leads out", packed(tar.Header{Name: "../../etc/passwd"}), `"../../etc/passwd" leads out`},
		{"an absolute path", packed(tar.Header{Name: "/etc/passwd"}), `"/etc/passwd" leads out`},
		{"a link that leads out", packed(tar.Header{Name: "layer/x", Typeflag: tar.TypeSymlink, Linkname: "../../y"}), `"layer/x" leads out`},
		{"an absolute link", packed(tar.Header{Name: "x", Typeflag: tar.TypeSymlink, Linkname: "/etc/passwd"}), `"x" leads out`},
		{"nothing", packed(), "not an archive of one image"},
		{"no archive", text, "not an archive of one image"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if _, err := FromArchive(t.Context(), c.file, t.TempDir()); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("the error is %v, want %q", err, c.want)
			}
		})
	}
}

// startRegistry starts a registry whose responses a test can override.
func startRegistry(t *testing.T, instead func(w http.ResponseWriter, r *http.Request) bool) (Remote, string) {
	t.Helper()
	real := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if instead == nil || !instead(w, r) {
			real.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	host := strings.TrimPrefix(server.URL, "http://")
	return Remote{
		Find: func(_ context.Context, at Place) (name.Repository, authn.Authenticator, error) {
			repository, err := name.NewRepository(host + "/" + at.Repository)
			return repository, authn.Anonymous, err
		},
		Retry: &remote.Backoff{Duration: time.Microsecond, Steps: 1},
	}, host
}

var place = Place{Account: "111122223333", Region: "eu-west-1", Repository: "images", Tag: "1"}

func TestARegistryErrorSaysWhatToDo(t *testing.T) {
	answer := func(status int, code string) func(http.ResponseWriter, *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method != http.MethodPost {
				return false
			}
			w.WriteHeader(status)
			_, _ = io.WriteString(w, `{"errors": [{"code": "`+code+`", "message": "no"}]}`)
			return true
		}
	}
	for _, c := range []struct {
		status     int
		code, want string
	}{
		{http.StatusForbidden, "DENIED", "ecr:PutImage"},
		{http.StatusUnauthorized, "UNAUTHORIZED", "PutImage"},
		{http.StatusNotFound, "NAME_UNKNOWN", "cdk bootstrap"},
		{http.StatusInsufficientStorage, "UNKNOWN", "Deploy again"},
	} {
		r, _ := startRegistry(t, answer(c.status, c.code))
		err := r.Push(t.Context(), place, fromArchive(t, saved(t, sample())))
		var diags diag.Diagnostics
		if !errors.As(err, &diags) || !strings.Contains(diags[0].Next, strings.TrimPrefix(c.want, "ecr:")) || !strings.Contains(diags[0].Summary, "images:1") {
			t.Errorf("%s: got %v, want a diagnostic about images:1 that suggests %q", c.code, err, c.want)
		}
	}
}

func TestALayerWithAWrongDigestIsNotPublished(t *testing.T) {
	i := fromArchive(t, saved(t, sample()))
	content, err := os.ReadFile(i.Layers[1].File)
	if err != nil {
		t.Fatal(err)
	}
	content[len(content)/2] ^= 1
	if err := os.WriteFile(i.Layers[1].File, content, 0o600); err != nil {
		t.Fatal(err)
	}
	remote, _ := startRegistry(t, nil)
	for _, r := range []Registry{remote, Folder{Dir: t.TempDir()}} {
		err := r.Push(t.Context(), place, i)
		var wrong *WrongDigest
		if !errors.As(err, &wrong) || wrong.Digest != i.Layers[1].Digest {
			t.Errorf("%T: got %v, want a WrongDigest for the second layer", r, err)
		}
		if there, err := r.Has(t.Context(), place); there || err != nil {
			t.Errorf("%T has it: %v", r, err)
		}
	}
}

func TestALayoutHoldsImagesByTheirAssets(t *testing.T) {
	i := fromArchive(t, saved(t, sample()))
	files, err := Layout(map[string]*Image{"server": i})
	if err != nil {
		t.Fatal(err)
	}
	dir := fstest.MapFS{}
	for name, body := range files {
		dir[name] = &fstest.MapFile{Data: body}
	}
	for _, l := range i.Layers {
		body, err := os.ReadFile(l.File)
		if err != nil {
			t.Fatal(err)
		}
		dir[LayoutBlob(l.Digest)] = &fstest.MapFile{Data: body}
	}
	got, err := FromLayout(dir, "server", nil)
	if err != nil {
		t.Fatal(err)
	}
	whole, err := got.v1Image(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Image(whole); err != nil {
		t.Error(err)
	}
	if _, err := FromLayout(dir, "other", nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("an image that is not there: %v", err)
	}
	dir[LayoutBlob(Digest(i.Config))].Data = []byte("{}")
	var wrong *WrongDigest
	if _, err := FromLayout(dir, "server", nil); !errors.As(err, &wrong) {
		t.Errorf("a document that was changed: %v", err)
	}
}

// buildCounter counts the image builds.
type buildCounter struct {
	*testing.T
	file   string
	builds int
}

func (c *buildCounter) Image(ctx context.Context, _ assembly.Asset) (*Image, error) {
	c.builds++
	return FromArchive(ctx, c.file, c.TempDir())
}

func TestAnImageIsBuiltOnceAndOnlyIfADestinationLacksIt(t *testing.T) {
	source := &buildCounter{T: t, file: saved(t, sample())}
	p := &Publisher{Registry: Folder{Dir: t.TempDir()}, Source: source}
	a := assembly.Asset{ID: "server", Kind: assembly.AssetImage, Destinations: []assembly.Destination{
		{ID: "here", Repository: "images-${AWS::Region}", Tag: "1"}, {ID: "there", Repository: "images", Tag: "1", Region: "us-east-1"},
	}}
	env := asset.Env{Account: "111122223333", Region: "eu-west-1"}
	for _, want := range []asset.Status{asset.Published, asset.Present} {
		out, err := p.PublishImage(t.Context(), a, env)
		if err != nil || out.Status != want || source.builds != 1 || out.Destinations[0].Repository != "images-eu-west-1" {
			t.Errorf("%+v, made %d times: %v", out, source.builds, err)
		}
	}
}

func TestWriteLayoutStoresCompleteImages(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cdk.out")
	for range 2 { // repeat the call to check that it is idempotent
		if err := WriteLayout(t.Context(), dir, map[string]*Image{"server": fromArchive(t, saved(t, sample()))}); err != nil {
			t.Fatal(err)
		}
	}
	i, err := FromLayout(os.DirFS(dir), "server", nil)
	if err != nil {
		t.Fatal(err)
	}
	whole, err := i.v1Image(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Image(whole); err != nil {
		t.Error(err)
	}
}
