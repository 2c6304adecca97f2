// Package image publishes the container images of a cloud assembly to a registry. An image is built with docker or a compatible tool, or
// read from an archive. Layers are addressed by digest and transferred individually, and only the layers that the registry lacks are
// pushed.
//
// The planner decides the order in which assets are published. Package upload defines how an upload stores an image, and package
// controlplane locates an account's registries.
package image

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"io"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// Layer is a compressed layer of an image.
type Layer struct {
	// Digest is the digest of the compressed layer: "sha256:…".
	Digest string
	Size   int64
	// File is the layer's path on the disk, or "" if it is not on the disk.
	File string
}

// Open opens the compressed content of a layer. It may be called repeatedly and concurrently.
type Open func(ctx context.Context, l Layer) (io.ReadCloser, error)

// Image is a container image whose layers are read on demand. Close it when it is no longer needed.
type Image struct {
	// Manifest and Config hold the image's manifest and configuration byte for byte, because their digests identify the image. For an
	// image with several platforms, Manifest is the index of their manifests, and Config is nil.
	Manifest, Config []byte
	// Layers are the distinct layers, in the order of the manifest.
	Layers []Layer

	// platforms has the image for each platform if Manifest is an index.
	platforms []*Image

	parsed v1.Manifest
	open   Open
	close  func()
}

// New creates an image from its manifest and configuration, and checks that they match. Layers are verified when they are read.
func New(manifest, config []byte, open Open) (*Image, error) {
	i := &Image{Manifest: manifest, Config: config, open: open}
	if err := json.Unmarshal(manifest, &i.parsed); err != nil {
		return nil, fmt.Errorf("its manifest can't be read: %w", err)
	}
	if !i.parsed.MediaType.IsImage() && i.parsed.MediaType != "" {
		return nil, fmt.Errorf("its manifest is of the kind %s, and not of one image", i.parsed.MediaType)
	}
	sum := sha256.Sum256(config)
	if want := i.parsed.Config.Digest; want.Algorithm != "sha256" || want.Hex != hex.EncodeToString(sum[:]) {
		return nil, &WrongDigest{Digest: want.String(), What: "configuration"}
	}
	seen := map[v1.Hash]bool{}
	for _, l := range i.parsed.Layers {
		if l.Digest.Algorithm != "sha256" {
			return nil, fmt.Errorf("its layer %s has a digest that is not SHA-256", l.Digest)
		}
		if !seen[l.Digest] {
			seen[l.Digest] = true
			i.Layers = append(i.Layers, Layer{Digest: l.Digest.String(), Size: l.Size})
		}
	}
	return i, nil
}

// newIndex creates an image for several platforms from its index and the images that the index lists.
func newIndex(index []byte, mediaType types.MediaType, platforms []*Image, open Open) *Image {
	i := &Image{Manifest: index, platforms: platforms, parsed: v1.Manifest{MediaType: mediaType}, open: open}
	seen := map[string]bool{}
	for _, p := range platforms {
		for _, l := range p.Layers {
			if !seen[l.Digest] {
				seen[l.Digest] = true
				i.Layers = append(i.Layers, l)
			}
		}
	}
	return i
}

// Documents returns the image's configurations and manifests. Each comes after those that it refers to, so Manifest is the last.
func (i *Image) Documents() [][]byte {
	if len(i.platforms) == 0 {
		return [][]byte{i.Config, i.Manifest}
	}
	var documents [][]byte
	for _, p := range i.platforms {
		documents = append(documents, p.Documents()...)
	}
	return append(documents, i.Manifest)
}

// Close removes the image's temporary files.
func (i *Image) Close() {
	if i != nil && i.close != nil {
		i.close()
	}
}

// Size returns the total compressed size of the layers.
func (i *Image) Size() int64 {
	size := int64(0)
	for _, l := range i.Layers {
		size += l.Size
	}
	return size
}

// Open opens a layer. The final read fails if the content does not match the digest.
func (i *Image) Open(ctx context.Context, l Layer) (io.ReadCloser, error) {
	r, err := i.open(ctx, l)
	if err != nil {
		return nil, fmt.Errorf("reading layer %s: %w", l.Digest, err)
	}
	return &verified{r: r, sum: sha256.New(), layer: l}, nil
}

// WrongDigest is the error for content that does not match its digest.
type WrongDigest struct {
	Digest string
	What   string // the kind of content: "layer", "configuration" or "document"
}

// Error implements error.
func (e *WrongDigest) Error() string {
	return "its " + e.What + " " + e.Digest + " has other content than its digest says"
}

// verified is a reader that checks a layer's digest and size.
type verified struct {
	r     io.ReadCloser
	sum   hash.Hash
	n     int64
	layer Layer
}

func (v *verified) Read(p []byte) (int, error) {
	n, err := v.r.Read(p)
	v.sum.Write(p[:n])
	v.n += int64(n)
	// A caller that knows the size may never read up to EOF, so verify at the last byte.
	whole := v.n == v.layer.Size && "sha256:"+hex.EncodeToString(v.sum.Sum(nil)) == v.layer.Digest
	if v.n >= v.layer.Size && !whole || err == io.EOF && !whole {
		return 0, &WrongDigest{Digest: v.layer.Digest, What: "layer"}
	}
	return n, err
}

func (v *verified) Close() error { return v.r.Close() }

// v1Image converts the image to go-containerregistry's type.
func (i *Image) v1Image(ctx context.Context) (v1.Image, error) {
	return partial.CompressedToImage(core{image: i, ctx: ctx})
}

// core implements partial.CompressedImageCore.
type core struct {
	image *Image
	ctx   context.Context
}

var _ partial.CompressedImageCore = core{}

func (c core) RawConfigFile() ([]byte, error) { return c.image.Config, nil }
func (c core) RawManifest() ([]byte, error)   { return c.image.Manifest, nil }
func (c core) MediaType() (types.MediaType, error) {
	if c.image.parsed.MediaType == "" {
		return types.OCIManifestSchema1, nil // the media type is optional in an OCI manifest
	}
	return c.image.parsed.MediaType, nil
}

func (c core) LayerByDigest(h v1.Hash) (partial.CompressedLayer, error) {
	for _, d := range c.image.parsed.Layers {
		if d.Digest == h {
			return layer{core: c, of: d}, nil
		}
	}
	if h == c.image.parsed.Config.Digest {
		return partial.ConfigLayer(c)
	}
	return nil, fmt.Errorf("the image has no layer %s", h)
}

// layer implements partial.CompressedLayer.
type layer struct {
	core
	of v1.Descriptor
}

func (l layer) Digest() (v1.Hash, error)            { return l.of.Digest, nil }
func (l layer) Size() (int64, error)                { return l.of.Size, nil }
func (l layer) MediaType() (types.MediaType, error) { return l.of.MediaType, nil }
func (l layer) Compressed() (io.ReadCloser, error) {
	return l.image.Open(l.ctx, Layer{Digest: l.of.Digest.String(), Size: l.of.Size})
}

// Digest returns the digest of a manifest or configuration, as "sha256:…".
func Digest(document []byte) string { return digestOf(document).String() }

// digestOf is the digest of a document.
func digestOf(b []byte) v1.Hash {
	h, _, _ := v1.SHA256(bytes.NewReader(b)) // reading from memory can't fail
	return h
}
