package image

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/asset"
)

// Folder is a registry for a simulated account, stored in a directory. Each repository is in {Dir}/{account}.{region}/{repository}/.
// There, blobs/sha256/ holds the images' JSON documents and layers, as in the OCI image layout, and tags/ holds the manifest of each tag.
type Folder struct {
	Dir string
}

var _ Registry = Folder{}

func (f Folder) files(at Place) (asset.LocalBucket, string) {
	return asset.LocalBucket{Dir: f.Dir}, at.Account + "." + at.Region
}

func tagKey(at Place) string { return at.Repository + "/tags/" + at.Tag + ".json" }

func blobKey(at Place, hex string) string { return at.Repository + "/blobs/sha256/" + hex }

// Has implements Registry.
func (f Folder) Has(ctx context.Context, at Place) (bool, error) {
	files, registry := f.files(at)
	return files.Exists(ctx, registry, tagKey(at))
}

// Digest returns the digest of the manifest that has the destination's tag, or "" if none has it.
func (f Folder) Digest(_ context.Context, at Place) (string, error) {
	_, registry := f.files(at)
	manifest, err := os.ReadFile(filepath.Join(f.Dir, registry, tagKey(at)))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return Digest(manifest), nil
}

// Push implements Registry.
func (f Folder) Push(ctx context.Context, at Place, i *Image) error {
	files, registry := f.files(at)
	for _, l := range i.Layers {
		key := blobKey(at, hexOf(l.Digest))
		there, err := files.Exists(ctx, registry, key)
		if err != nil {
			return err
		}
		if there {
			continue
		}
		if err := f.layer(ctx, at, i, l); err != nil {
			return fmt.Errorf("storing layer %s: %w", l.Digest, err)
		}
	}
	for _, document := range i.Documents() {
		if err := files.Put(ctx, registry, blobKey(at, digestOf(document).Hex), bytes.NewReader(document), int64(len(document))); err != nil {
			return err
		}
	}
	return files.Put(ctx, registry, tagKey(at), bytes.NewReader(i.Manifest), int64(len(i.Manifest)))
}

func (f Folder) layer(ctx context.Context, at Place, i *Image, l Layer) error {
	r, err := i.Open(ctx, l)
	if err != nil {
		return err
	}
	defer r.Close()
	files, registry := f.files(at)
	return files.Write(ctx, registry, blobKey(at, hexOf(l.Digest)), r, l.Size)
}
