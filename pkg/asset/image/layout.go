package image

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"github.com/slipway-cdk/slipway/pkg/asset"
)

// LayoutDir is the subdirectory in which a cloud assembly stores its container images, as an OCI image layout
// (https://github.com/opencontainers/image-spec/blob/main/image-layout.md). One index lists the images by asset ID, and shared blobs are
// stored once. Layers may be omitted, in which case the code that reads the layout must fetch them from elsewhere.
const LayoutDir = "slipway-images"

const (
	layoutIndex = LayoutDir + "/index.json"
	layoutFile  = LayoutDir + "/oci-layout"
	// refName is the annotation that holds an image's name in an OCI layout.
	refName = "org.opencontainers.image.ref.name"
)

// LayoutBlob returns the path of the blob with a digest, relative to the assembly.
func LayoutBlob(digest string) string { return LayoutDir + "/blobs/sha256/" + hexOf(digest) }

// Layout returns all files of the layout except the layers, keyed by their paths relative to the assembly. images is keyed by asset ID.
func Layout(images map[string]*Image) (map[string][]byte, error) {
	index := v1.IndexManifest{SchemaVersion: 2, MediaType: types.OCIImageIndex, Manifests: []v1.Descriptor{}}
	files := map[string][]byte{layoutFile: []byte(`{"imageLayoutVersion":"1.0.0"}`)}
	for _, id := range slices.Sorted(maps.Keys(images)) {
		i := images[id]
		mediaType, err := core{image: i}.MediaType()
		if err != nil {
			return nil, err
		}
		digest := digestOf(i.Manifest)
		index.Manifests = append(index.Manifests, v1.Descriptor{
			MediaType: mediaType, Size: int64(len(i.Manifest)), Digest: digest, Annotations: map[string]string{refName: id},
		})
		for _, document := range i.Documents() {
			files[LayoutBlob(Digest(document))] = document
		}
	}
	body, err := json.Marshal(index)
	if err != nil {
		return nil, fmt.Errorf("describing images: %w", err)
	}
	files[layoutIndex] = body
	return files, nil
}

// WriteLayout writes images and their layers into an assembly on disk. They replace the assembly's existing images.
func WriteLayout(ctx context.Context, dir string, images map[string]*Image) error {
	files := asset.LocalBucket{Dir: filepath.Dir(dir)}
	put := func(name string, r io.Reader, size int64) error {
		return files.Write(ctx, filepath.Base(dir), name, r, size)
	}
	for id, i := range images {
		for _, l := range i.Layers {
			r, err := i.Open(ctx, l)
			if err == nil {
				err = put(LayoutBlob(l.Digest), r, l.Size)
				r.Close()
			}
			if err != nil {
				return fmt.Errorf("writing image %s into %s: %w", id, dir, err)
			}
		}
	}
	described, err := Layout(images)
	if err != nil {
		return err
	}
	// Write the index last, so that everything it refers to exists.
	for _, name := range slices.Sorted(maps.Keys(described)) {
		if name != layoutIndex {
			if err := put(name, bytes.NewReader(described[name]), int64(len(described[name]))); err != nil {
				return fmt.Errorf("writing %s into %s: %w", name, dir, err)
			}
		}
	}
	if err := put(layoutIndex, bytes.NewReader(described[layoutIndex]), int64(len(described[layoutIndex]))); err != nil {
		return fmt.Errorf("writing %s into %s: %w", layoutIndex, dir, err)
	}
	return nil
}

// FromLayout finds an asset's image in the OCI layout of an assembly. The error wraps fs.ErrNotExist if the layout or the image does not
// exist. Layers are read with the given Open function, or from the layout if that function is nil.
func FromLayout(assembly fs.FS, id string, open Open) (*Image, error) {
	body, err := fs.ReadFile(assembly, layoutIndex)
	if err != nil {
		return nil, err
	}
	var index v1.IndexManifest
	if err := json.Unmarshal(body, &index); err != nil {
		return nil, fmt.Errorf("%s can't be read: %w", layoutIndex, err)
	}
	at := slices.IndexFunc(index.Manifests, func(d v1.Descriptor) bool { return d.Annotations[refName] == id })
	if at < 0 {
		return nil, fmt.Errorf("image %s in %s: %w", id, layoutIndex, fs.ErrNotExist)
	}
	if open == nil {
		open = func(_ context.Context, l Layer) (io.ReadCloser, error) { return assembly.Open(LayoutBlob(l.Digest)) }
	}
	return FromDigest(index.Manifests[at].Digest.String(), func(digest string) ([]byte, error) {
		body, err := fs.ReadFile(assembly, LayoutBlob(digest))
		if errors.Is(err, fs.ErrNotExist) {
			// Don't wrap fs.ErrNotExist, because callers would take that to mean that the image does not exist. It exists, but is
			// incomplete.
			return nil, fmt.Errorf("%s lacks %s, which it names", LayoutDir, digest)
		}
		return body, err
	}, open)
}

// maxPlatforms is the number of platforms that an image may have. It bounds the documents that an uploaded index can make us read.
const maxPlatforms = 64

// FromDigest loads the image whose manifest or index has the given digest. It uses the callback "read" to fetch the manifests and
// configurations.
func FromDigest(digest string, read func(digest string) ([]byte, error), open Open) (*Image, error) {
	document := func(digest string) ([]byte, error) {
		body, err := read(digest)
		if err == nil && digestOf(body).String() != digest {
			err = &WrongDigest{Digest: digest, What: "document"}
		}
		return body, err
	}
	body, err := document(digest)
	if err != nil {
		return nil, err
	}
	index, err := v1.ParseIndexManifest(bytes.NewReader(body))
	if err != nil || !index.MediaType.IsIndex() {
		return fromManifest(body, document, open)
	}
	if n := len(index.Manifests); n == 0 || n > maxPlatforms {
		return nil, fmt.Errorf("its index %s has %d platforms, and must have 1 to %d", digest, n, maxPlatforms)
	}
	platforms := make([]*Image, len(index.Manifests))
	for n, d := range index.Manifests {
		manifest, err := document(d.Digest.String())
		if err != nil {
			return nil, err
		}
		if platforms[n], err = fromManifest(manifest, document, open); err != nil {
			return nil, err
		}
	}
	return newIndex(body, index.MediaType, platforms, open), nil
}

// fromManifest loads the image for one platform.
func fromManifest(manifest []byte, document func(digest string) ([]byte, error), open Open) (*Image, error) {
	var parsed v1.Manifest
	if err := json.Unmarshal(manifest, &parsed); err != nil {
		return nil, fmt.Errorf("its manifest %s can't be read: %w", Digest(manifest), err)
	}
	if parsed.MediaType.IsIndex() {
		return nil, fmt.Errorf("its index lists another index, %s", Digest(manifest))
	}
	config, err := document(parsed.Config.Digest.String())
	if err != nil {
		return nil, err
	}
	return New(manifest, config, open)
}
