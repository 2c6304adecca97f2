package image

import (
	"bufio"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/texts"
)

// ErrNoImage is wrapped by the error for an archive that does not contain exactly one image.
var ErrNoImage = errors.New("it is not an archive of one image, as `docker save` makes it")

// FromArchive reads an image from an archive that `docker load` accepts: in Docker's format or as an OCI image layout, for one platform or
// several. The archive and each layer may be uncompressed, or compressed with gzip, bzip2, xz or zstd.
//
// It writes the layers into a new directory under tempDir ("" means the system default), all in gzip, which every runtime can read. Closing
// the image removes the new directory. A layer compresses to the same bytes on every machine.
//
// It rejects an archive whose paths point outside the archive, and never uses an entry's name as a file name.
func FromArchive(ctx context.Context, file, tempDir string) (_ *Image, err error) {
	dir, err := os.MkdirTemp(tempDir, "slipway-image-*")
	if err != nil {
		return nil, fmt.Errorf("creating temporary storage for its layers: %w", err)
	}
	defer func() {
		if err != nil {
			os.RemoveAll(dir)
		}
	}()
	t, err := openTar(ctx, file, dir)
	if err != nil {
		return nil, err
	}
	defer t.close()
	found, err := imagesOf(t)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoImage, err)
	}
	packed, err := packLayers(ctx, t, found, dir)
	if err != nil {
		return nil, fmt.Errorf("packing its layers: %w", err)
	}
	i, err := assemble(found, packed, func(_ context.Context, l Layer) (io.ReadCloser, error) { return os.Open(blob(dir, l.Digest)) })
	if err != nil {
		return nil, err
	}
	i.close = func() { os.RemoveAll(dir) }
	for n, l := range i.Layers {
		i.Layers[n].File = blob(dir, l.Digest)
	}
	return i, nil
}

// assemble writes the manifest of each platform, and an index if there are several.
func assemble(found []archived, packed map[v1.Hash]*v1.Descriptor, open Open) (*Image, error) {
	index := v1.IndexManifest{SchemaVersion: 2, MediaType: types.DockerManifestList}
	var platforms []*Image
	for _, a := range found {
		layers := make([]v1.Descriptor, len(a.layers))
		for n, l := range a.layers {
			layers[n] = *packed[l.diffID]
		}
		manifest, err := json.Marshal(v1.Manifest{
			SchemaVersion: 2, MediaType: types.DockerManifestSchema2, Layers: layers,
			Config: v1.Descriptor{MediaType: types.DockerConfigJSON, Size: int64(len(a.config)), Digest: digestOf(a.config)},
		})
		if err != nil {
			return nil, fmt.Errorf("writing its manifest: %w", err)
		}
		i, err := New(manifest, a.config, open)
		if err != nil || len(found) == 1 {
			return i, err
		}
		platforms = append(platforms, i)
		index.Manifests = append(index.Manifests, v1.Descriptor{
			MediaType: types.DockerManifestSchema2, Size: int64(len(manifest)), Digest: digestOf(manifest), Platform: &a.platform,
		})
	}
	body, err := json.Marshal(index)
	if err != nil {
		return nil, fmt.Errorf("writing its index: %w", err)
	}
	return newIndex(body, index.MediaType, platforms, open), nil
}

// packLayers packs each distinct layer of some images into dir. The result is keyed by the digests of the uncompressed layers.
func packLayers(ctx context.Context, t *tarFile, images []archived, dir string) (map[v1.Hash]*v1.Descriptor, error) {
	packed := map[v1.Hash]*v1.Descriptor{}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for _, a := range images {
		for _, l := range a.layers {
			if packed[l.diffID] != nil {
				continue
			}
			d := &v1.Descriptor{}
			packed[l.diffID] = d
			group.Go(func() (err error) {
				*d, err = pack(ctx, dir, t.open(l.extent), l.diffID)
				return err
			})
		}
	}
	return packed, group.Wait()
}

// pack writes a layer in gzip to a file that is named after its digest. Like `docker load`, it verifies the uncompressed content.
func pack(ctx context.Context, dir string, layer *io.SectionReader, diffID v1.Hash) (d v1.Descriptor, err error) {
	f, err := os.CreateTemp(dir, "layer-*")
	if err != nil {
		return d, err
	}
	defer f.Close()
	packedSum := sha256.New()
	plainSum := sha256.New()
	if err := toGzip(io.MultiWriter(f, packedSum), plainSum, contextReader{ctx, layer}, compressionOf(layer)); err != nil {
		return d, fmt.Errorf("layer %s: %w", diffID, err)
	}
	if hashOf(plainSum) != diffID {
		return d, &WrongDigest{Digest: diffID.String(), What: "layer"}
	}
	d = v1.Descriptor{MediaType: types.DockerLayer, Digest: hashOf(packedSum)}
	if d.Size, err = f.Seek(0, io.SeekCurrent); err != nil {
		return d, err
	}
	if err := f.Close(); err != nil {
		return d, err
	}
	return d, os.Rename(f.Name(), blob(dir, d.Digest.String()))
}

// toGzip writes the content of r in gzip to packed, and uncompressed to plain. Content that is in gzip already keeps its bytes, so that a
// registry that has the layer of a base image does not get it again.
func toGzip(packed, plain io.Writer, r io.Reader, format compression) error {
	if format == gzipFormat {
		return format.decompress(plain, io.TeeReader(r, packed))
	}
	buffered := bufio.NewWriterSize(packed, 64<<10)
	// Another compressor or level would change the digests of the layers that registries already have.
	w, err := gzip.NewWriterLevel(buffered, gzip.BestSpeed)
	if err != nil {
		return err
	}
	if err := format.decompress(io.MultiWriter(w, plain), r); err != nil {
		return err
	}
	return errors.Join(w.Close(), buffered.Flush())
}

func hashOf(sum hash.Hash) v1.Hash {
	return v1.Hash{Algorithm: "sha256", Hex: hex.EncodeToString(sum.Sum(nil))}
}

// blob returns the path of the file for a digest.
func blob(dir, digest string) string { return filepath.Join(dir, hexOf(digest)) }

// hexOf is a digest without the name of its algorithm, which is always SHA-256 here.
func hexOf(digest string) string { return strings.TrimPrefix(digest, "sha256:") }

func clip(s string) string { return texts.Clip(s, 200) }
