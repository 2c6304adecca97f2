package image

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

const (
	// maxDocument is the size limit in bytes for an index, a manifest or a configuration in an archive.
	maxDocument = 16 << 20
	// containerdName is the annotation in which Docker and containerd store an image's full name. Their refName has only the tag.
	containerdName = "io.containerd.image.name"
)

// archived is the image for one platform in an archive.
type archived struct {
	config   []byte
	platform v1.Platform
	layers   []archivedLayer
	// name is the name that index.json gives the image, if any.
	name string
}

// archivedLayer is a layer in an archive, in any compression.
type archivedLayer struct {
	extent
	// diffID is the digest of the uncompressed layer, according to the image's configuration.
	diffID v1.Hash
}

// imagesOf finds the image of an archive, with one element for each platform. It prefers the index.json of the OCI image layout, because
// Docker's older manifest.json names only one platform.
func imagesOf(t *tarFile) ([]archived, error) {
	layout := layoutReader{tar: t, seen: map[v1.Hash]bool{}}
	if index, err := t.read("index.json"); err == nil {
		if err := layout.addIndex(index, ""); err != nil {
			return nil, err
		}
	}
	if len(layout.found) > 0 {
		return layout.found, nil
	}
	body, err := t.read("manifest.json")
	if err != nil {
		return nil, cmp.Or(layout.incomplete, err)
	}
	var listed tarball.Manifest
	if err := json.Unmarshal(body, &listed); err != nil {
		return nil, fmt.Errorf("reading manifest.json: %w", err)
	}
	if len(listed) != 1 {
		return nil, fmt.Errorf("it has %d images", len(listed))
	}
	config, err := t.read(listed[0].Config)
	if err != nil {
		return nil, err
	}
	one, err := newArchived(t, config, listed[0].Layers)
	return []archived{one}, err
}

// newArchived describes the image that has a configuration, and whose layers are the named files.
func newArchived(t *tarFile, config []byte, layers []string) (archived, error) {
	parsed, err := v1.ParseConfigFile(bytes.NewReader(config))
	if err != nil {
		return archived{}, fmt.Errorf("reading its configuration: %w", err)
	}
	if len(parsed.RootFS.DiffIDs) != len(layers) {
		return archived{}, fmt.Errorf("its configuration names %d layers, and its manifest names %d", len(parsed.RootFS.DiffIDs), len(layers))
	}
	a := archived{config: config}
	if platform := parsed.Platform(); platform != nil {
		a.platform = *platform
	}
	for n, name := range layers {
		e, err := t.find(name)
		if err != nil {
			return archived{}, err
		}
		a.layers = append(a.layers, archivedLayer{e, parsed.RootFS.DiffIDs[n]})
	}
	return a, nil
}

// layoutReader collects the platforms of the image in an OCI image layout. It leaves out two things:
//
//   - Platforms whose files are missing. `docker save` of a pulled image lists all platforms, and contains only those that were pulled.
//   - Attestations and other artifacts. With them, the image for one platform would become an image index, which Lambda rejects.
type layoutReader struct {
	tar   *tarFile
	seen  map[v1.Hash]bool
	found []archived
	// incomplete is the error for the first file that was missing.
	incomplete error
}

// addIndex adds the images that an index lists. name is the name of the index itself, if it has one.
func (l *layoutReader) addIndex(body []byte, name string) error {
	index, err := v1.ParseIndexManifest(bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("reading its index: %w", err)
	}
	for _, d := range index.Manifests {
		attestation := d.Platform != nil && d.Platform.OS == "unknown"
		if l.seen[d.Digest] || attestation || !(d.MediaType.IsIndex() || d.MediaType.IsImage()) {
			continue
		}
		l.seen[d.Digest] = true
		err := l.add(d, cmp.Or(name, d.Annotations[containerdName], d.Annotations[refName]))
		if _, missing := errors.AsType[missingFile](err); missing {
			l.incomplete = cmp.Or(l.incomplete, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// add adds the image or the index that a descriptor refers to.
func (l *layoutReader) add(d v1.Descriptor, name string) error {
	body, err := l.document(d.Digest)
	if err != nil {
		return err
	}
	if d.MediaType.IsIndex() {
		return l.addIndex(body, name)
	}
	manifest, err := v1.ParseManifest(bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("reading its manifest %s: %w", d.Digest, err)
	}
	isArtifact := slices.ContainsFunc(manifest.Layers, func(layer v1.Descriptor) bool { return !isLayer(layer) })
	if isArtifact || !manifest.Config.MediaType.IsConfig() {
		return nil
	}
	config, err := l.document(manifest.Config.Digest)
	if err != nil {
		return err
	}
	var layers []string
	for _, layer := range manifest.Layers {
		layers = append(layers, blobName(layer.Digest))
	}
	image, err := newArchived(l.tar, config, layers)
	if err != nil {
		return err
	}
	image.name = name
	if d.Platform != nil {
		image.platform = *d.Platform // unlike many configurations, it has the variant
	}
	for _, other := range l.found {
		switch {
		case bytes.Equal(other.config, image.config): // the same image in another compression
			return nil
		case other.name != image.name || other.platform.Equals(image.platform):
			return errors.New("it has several images")
		}
	}
	if len(l.found) == maxPlatforms {
		return fmt.Errorf("it has more than %d platforms", maxPlatforms)
	}
	l.found = append(l.found, image)
	return nil
}

// isLayer reports whether a descriptor refers to a tar archive, which the layers of signatures and attestations are not.
func isLayer(d v1.Descriptor) bool { return strings.Contains(string(d.MediaType), ".tar") }

func (l *layoutReader) document(digest v1.Hash) ([]byte, error) {
	body, err := l.tar.read(blobName(digest))
	if err == nil && digestOf(body) != digest {
		err = &WrongDigest{Digest: digest.String(), What: "document"}
	}
	return body, err
}

func blobName(digest v1.Hash) string { return path.Join("blobs", digest.Algorithm, digest.Hex) }
