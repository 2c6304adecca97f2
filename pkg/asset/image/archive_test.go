package image

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/google/go-containerregistry/pkg/v1/validate"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/activity"
)

// bzipped is "a layer" as bzip2 compresses it. Go has no writer for that format.
const bzipped = "QlpoOTFBWSZTWcYgO6kAAACRgEAAIgQQICAAIg08gwDgRaLuSKcKEhjEB3Ug"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func compressed(format compression, body []byte) []byte {
	var out bytes.Buffer
	var w io.WriteCloser
	switch format {
	case gzipFormat:
		w = gzip.NewWriter(&out)
	case xzFormat:
		w = must(xz.WriterConfig{DictCap: 1 << 16}.NewWriter(&out))
	case zstdFormat:
		w = must(zstd.NewWriter(&out))
	default:
		return body
	}
	must(w.Write(body))
	must(0, w.Close())
	return out.Bytes()
}

// files is the content of an archive, by name.
type files map[string][]byte

func (f files) tar(links ...tar.Header) []byte {
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(f)) {
		must(0, w.WriteHeader(&tar.Header{Name: "./" + name, Size: int64(len(f[name])), Mode: 0o644}))
		must(w.Write(f[name]))
	}
	for _, h := range links {
		must(0, w.WriteHeader(&h))
	}
	must(0, w.Close())
	return out.Bytes()
}

func (f files) blob(mediaType types.MediaType, body []byte) v1.Descriptor {
	d := v1.Descriptor{MediaType: mediaType, Size: int64(len(body)), Digest: digestOf(body)}
	f[blobName(d.Digest)] = body
	return d
}

// image adds an image with one layer in each format, and names it in manifest.json. Its first layer is the same on every platform.
func (f files) image(architecture string, formats ...compression) v1.Descriptor {
	config := v1.ConfigFile{OS: "linux", Architecture: architecture, RootFS: v1.RootFS{Type: "layers"}}
	manifest := v1.Manifest{SchemaVersion: 2, MediaType: types.OCIManifestSchema1}
	var legacy tarball.Descriptor
	for n, format := range formats {
		plain := files{"file": []byte(strings.Repeat(architecture, n))}.tar()
		config.RootFS.DiffIDs = append(config.RootFS.DiffIDs, digestOf(plain))
		layer := f.blob(types.OCILayer, compressed(format, plain))
		manifest.Layers = append(manifest.Layers, layer)
		legacy.Layers = append(legacy.Layers, blobName(layer.Digest))
	}
	manifest.Config = f.blob(types.OCIConfigJSON, must(json.Marshal(config)))
	legacy.Config = blobName(manifest.Config.Digest)
	f["manifest.json"] = must(json.Marshal(tarball.Manifest{legacy}))
	d := f.blob(types.OCIManifestSchema1, must(json.Marshal(manifest)))
	d.Platform = config.Platform()
	return d
}

func indexOf(of ...v1.Descriptor) []byte {
	return must(json.Marshal(v1.IndexManifest{SchemaVersion: 2, MediaType: types.OCIImageIndex, Manifests: of}))
}

// nested lists images as Docker with the containerd image store does: index.json names one index, which names the platforms.
func (f files) nested(of ...v1.Descriptor) {
	f["index.json"] = indexOf(f.blob(types.OCIImageIndex, indexOf(of...)))
}

func (f files) twoPlatforms() {
	f.nested(f.image("arm64", gzipFormat, uncompressed), f.image("amd64", gzipFormat, zstdFormat))
}

func named(d v1.Descriptor, name string) v1.Descriptor {
	d.Annotations = map[string]string{refName: name}
	return d
}

func written(t *testing.T, body []byte) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "image")
	must(0, os.WriteFile(file, body, 0o600))
	return file
}

// published pushes an image to a registry, validates what the registry then has, and returns the architectures. One architecture must be
// a plain image, because Lambda rejects an index.
func published(t *testing.T, i *Image) (architectures string) {
	t.Helper()
	r, host := startRegistry(t, nil)
	var board activity.Board
	ctx, end := activity.Begin(activity.With(t.Context(), &board), activity.Task{})
	defer end()
	if err := r.Push(ctx, place, i); err != nil {
		t.Fatal(err)
	}
	if shown, _ := board.Take(); shown[activity.Task{}] != (activity.Transfer{Done: i.Size(), Total: i.Size()}) {
		t.Errorf("the progress of %d bytes is %v", i.Size(), shown)
	}
	got := must(remote.Get(must(name.NewTag(host + "/" + place.Repository + ":" + place.Tag))))
	if got.MediaType.IsImage() {
		image := must(got.Image())
		if err := validate.Image(image); err != nil {
			t.Error(err)
		}
		return must(image.ConfigFile()).Architecture
	}
	index := must(got.ImageIndex())
	if err := validate.Index(index); err != nil {
		t.Error(err)
	}
	architectures = "index of"
	for _, d := range must(index.IndexManifest()).Manifests {
		architectures += " " + d.Platform.Architecture
	}
	return architectures
}

func TestArchivesAreReadAsDockerLoadReadsThem(t *testing.T) {
	for _, c := range []struct {
		name string
		fill func(f files)
		want string
	}{
		{"a plain layer on a compressed base", func(f files) { f.image("amd64", gzipFormat, uncompressed) }, "amd64"},
		{"compressed layers on a plain base", func(f files) { f.image("amd64", uncompressed, gzipFormat, zstdFormat, xzFormat) }, "amd64"},
		{"an OCI layout without manifest.json", func(f files) {
			f["index.json"] = indexOf(f.image("arm64", zstdFormat, uncompressed))
			delete(f, "manifest.json")
		}, "arm64"},
		{"an empty index beside manifest.json", func(f files) {
			f.image("amd64", uncompressed)
			f["index.json"] = indexOf()
		}, "amd64"},
		{"one image with two tags", func(f files) {
			d := f.image("amd64", gzipFormat)
			f["index.json"] = indexOf(named(d, "1"), named(d, "latest"))
		}, "amd64"},
		{"one image in two compressions", func(f files) { f.nested(f.image("amd64", gzipFormat), f.image("amd64", zstdFormat)) }, "amd64"},
		{"two platforms", files.twoPlatforms, "index of arm64 amd64"},
		{"two platforms in index.json itself", func(f files) {
			f["index.json"] = indexOf(f.image("arm64", gzipFormat), f.image("amd64", gzipFormat))
		}, "index of arm64 amd64"},
		{"platforms that were not pulled", func(f files) {
			elsewhere := files{}
			onlyManifest := elsewhere.image("s390x", gzipFormat)
			f.blob(onlyManifest.MediaType, elsewhere[blobName(onlyManifest.Digest)])
			f.nested(elsewhere.image("arm64", gzipFormat), onlyManifest, f.image("amd64", gzipFormat))
		}, "amd64"},
		{"an attestation and a signature", func(f files) {
			attestation := f.image("unknown", uncompressed)
			attestation.Platform.OS = "unknown"
			signature := f.blob(types.OCIManifestSchema1, must(json.Marshal(v1.Manifest{
				Config: f.blob(types.OCIConfigJSON, []byte("{}")),
				Layers: []v1.Descriptor{f.blob("application/vnd.dev.cosign.simplesigning.v1+json", []byte("{}"))},
			})))
			f.nested(f.image("amd64", gzipFormat), attestation, signature)
		}, "amd64"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := files{}
			c.fill(f)
			if got := published(t, fromArchive(t, written(t, f.tar()))); got != c.want {
				t.Errorf("the registry has %q, want %q", got, c.want)
			}
		})
	}
}

func TestACompressedArchiveGivesTheSameImage(t *testing.T) {
	f := files{}
	f.twoPlatforms()
	want := fromArchive(t, written(t, f.tar()))
	for _, format := range []compression{gzipFormat, xzFormat, zstdFormat} {
		got := fromArchive(t, written(t, compressed(format, f.tar())))
		if !bytes.Equal(got.Manifest, want.Manifest) {
			t.Errorf("format %d: got %s, want %s", format, got.Manifest, want.Manifest)
		}
		if left := must(os.ReadDir(filepath.Dir(got.Layers[0].File))); len(left) != 3 {
			t.Errorf("format %d: the temporary files are %v, want the three distinct layers", format, left)
		}
	}
	r := bytes.NewReader(must(base64.StdEncoding.DecodeString(bzipped)))
	var plain strings.Builder
	if err := compressionOf(r).decompress(&plain, r); err != nil || plain.String() != "a layer" {
		t.Errorf("bzip2: got %q, %v", plain.String(), err)
	}
}

func TestLayersKeepTheDigestsThatRegistriesAlreadyHave(t *testing.T) {
	f := files{}
	f.image("amd64", gzipFormat, uncompressed)
	var listed tarball.Manifest
	must(0, json.Unmarshal(f["manifest.json"], &listed))
	for n, got := range fromArchive(t, written(t, f.tar())).Layers {
		if want := must(must(tarball.LayerFromFile(written(t, f[listed[0].Layers[n]]))).Digest()); got.Digest != want.String() {
			t.Errorf("layer %d is %s, and go-containerregistry makes it %s", n, got.Digest, want)
		}
	}
}

func TestARepeatedLayerMayBeALink(t *testing.T) {
	layer := files{"file": nil}.tar()
	config := v1.ConfigFile{Architecture: "amd64", RootFS: v1.RootFS{Type: "layers", DiffIDs: slices.Repeat([]v1.Hash{digestOf(layer)}, 3)}}
	archive := files{
		"a/layer.tar": layer, "config.json": must(json.Marshal(config)),
		"manifest.json": []byte(`[{"Config": "config.json", "Layers": ["b/layer.tar", "c/layer.tar", "a/layer.tar"]}]`),
	}.tar(
		tar.Header{Name: "b/layer.tar", Typeflag: tar.TypeSymlink, Linkname: "../a/layer.tar"},
		tar.Header{Name: "c/layer.tar", Typeflag: tar.TypeLink, Linkname: "./a/layer.tar"},
	)
	if i := fromArchive(t, written(t, archive)); len(i.Layers) != 1 || len(i.parsed.Layers) != 3 {
		t.Errorf("got the manifest %s, want one layer three times", i.Manifest)
	}
}

func TestDamagedAndAmbiguousArchivesAreRejected(t *testing.T) {
	base := files{"file": nil}.tar()
	for _, c := range []struct {
		name string
		fill func(f files)
		want string
	}{
		{"two images for one platform", func(f files) {
			f["index.json"] = indexOf(f.image("amd64", gzipFormat), f.image("amd64", gzipFormat, gzipFormat))
		}, "several images"},
		{"two images with names", func(f files) {
			f["index.json"] = indexOf(named(f.image("amd64", gzipFormat), "a"), named(f.image("arm64", gzipFormat), "b"))
		}, "several images"},
		{"two images in manifest.json", func(f files) { f["manifest.json"] = []byte("[{}, {}]") }, "it has 2 images"},
		{"a missing layer", func(f files) {
			f.nested(f.image("amd64", uncompressed))
			delete(f, "manifest.json")
			delete(f, blobName(digestOf(base)))
		}, `lacks the file "` + blobName(digestOf(base))},
		{"a changed layer", func(f files) {
			f.image("amd64", uncompressed)
			f[blobName(digestOf(base))] = files{"other": nil}.tar()
		}, "has other content than its digest says"},
		{"a truncated layer", func(f files) {
			f.image("amd64", gzipFormat)
			whole := compressed(gzipFormat, base)
			f[blobName(digestOf(whole))] = whole[:len(whole)/2]
		}, "unexpected EOF"},
		{"an index that lists itself", func(f files) {
			d := f.blob(types.OCIImageIndex, []byte("{}"))
			f["index.json"] = indexOf(d)
			f[blobName(d.Digest)] = indexOf(d)
		}, "has other content than its digest says"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := files{}
			c.fill(f)
			dir := t.TempDir()
			_, err := FromArchive(t.Context(), written(t, compressed(gzipFormat, f.tar())), dir)
			if err == nil || !strings.Contains(err.Error(), c.want) || errors.Is(err, fs.ErrNotExist) {
				t.Errorf("the error is %v, want %q", err, c.want)
			}
			if left := must(os.ReadDir(dir)); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}

func TestAnAssemblyAndTheSandboxKeepEveryPlatform(t *testing.T) {
	f := files{}
	f.twoPlatforms()
	i := fromArchive(t, written(t, f.tar()))
	dir := filepath.Join(t.TempDir(), "cdk.out")
	must(0, WriteLayout(t.Context(), dir, map[string]*Image{"server": i}))
	if got := published(t, must(FromLayout(os.DirFS(dir), "server", nil))); got != "index of arm64 amd64" {
		t.Errorf("the assembly has %q", got)
	}
	must(0, Folder{Dir: dir}.Push(t.Context(), place, i))
	blobs := filepath.Join(dir, place.Account+"."+place.Region, place.Repository, "blobs", "sha256")
	stored := must(FromDigest(Digest(i.Manifest), func(digest string) ([]byte, error) { return os.ReadFile(blob(blobs, digest)) },
		func(_ context.Context, l Layer) (io.ReadCloser, error) { return os.Open(blob(blobs, l.Digest)) }))
	if got := published(t, stored); got != "index of arm64 amd64" {
		t.Errorf("the sandbox has %q", got)
	}
}

// toBuild writes an asset with a Dockerfile that needs no base image. It has one layer for each of two files.
func toBuild(t *testing.T, id, platform string) assembly.Asset {
	t.Helper()
	dir := t.TempDir()
	source := map[string]any{"source": map[string]string{"directory": ".", "platform": platform}}
	for name, body := range (files{
		"assets.json": must(json.Marshal(map[string]any{"dockerImages": map[string]any{id: source}})),
		"Dockerfile":  []byte("FROM scratch\nCOPY one /\nCOPY two /\n"), "one": []byte("1"), "two": []byte(id),
	}) {
		must(0, os.WriteFile(filepath.Join(dir, name), body, 0o644))
	}
	return assembly.Asset{ID: id, Kind: assembly.AssetImage, Path: dir, Manifest: filepath.Join(dir, "assets.json")}
}

func TestABuildThatLosesAPlatformFails(t *testing.T) {
	b, _ := builder(t, "")
	_, err := b.Image(t.Context(), toBuild(t, "both", "linux/amd64,linux/arm64"))
	if !errors.Is(err, errPlatforms) || !strings.Contains(err.Error(), "has saved 1 of linux/amd64,linux/arm64") {
		t.Errorf("the error is %v", err)
	}
}
