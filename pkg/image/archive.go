package image

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/internal/util/texts"
)

// ErrNoImage is wrapped by the error for an archive that does not contain exactly one image.
var ErrNoImage = errors.New("it is not an archive of one image, as `docker save` makes it")

// FromArchive reads an image from a `docker save` archive. It compresses the layers into a new directory under tempDir ("" means the
// system default). Closing the image removes the new directory. A layer compresses to the same bytes on every machine.
//
// It rejects an archive whose paths point outside the archive, and never uses an entry's name as a file name.
func FromArchive(ctx context.Context, file, tempDir string) (_ *Image, err error) {
	if err := checkNames(ctx, file); err != nil {
		return nil, err
	}
	from, err := tarball.ImageFromPath(file, nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoImage, err)
	}
	config, err := from.RawConfigFile()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoImage, err)
	}
	layers, err := from.Layers()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoImage, err)
	}
	dir, err := os.MkdirTemp(tempDir, "slipway-image-*")
	if err != nil {
		return nil, fmt.Errorf("creating temporary storage for its layers: %w", err)
	}
	defer func() {
		if err != nil {
			os.RemoveAll(dir)
		}
	}()
	packed := make([]v1.Descriptor, len(layers))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.GOMAXPROCS(0))
	for n, l := range layers {
		group.Go(func() (err error) {
			packed[n], err = pack(ctx, dir, l)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, fmt.Errorf("packing its layers: %w", err)
	}
	manifest, err := json.Marshal(v1.Manifest{
		SchemaVersion: 2, MediaType: types.DockerManifestSchema2, Layers: packed,
		Config: v1.Descriptor{MediaType: types.DockerConfigJSON, Size: int64(len(config)), Digest: digestOf(config)},
	})
	if err != nil {
		return nil, fmt.Errorf("writing its manifest: %w", err)
	}
	i, err := New(manifest, config, func(_ context.Context, l Layer) (io.ReadCloser, error) { return os.Open(blob(dir, l.Digest)) })
	if err != nil {
		return nil, err
	}
	i.close = func() { os.RemoveAll(dir) }
	for n, l := range i.Layers {
		i.Layers[n].File = blob(dir, l.Digest)
	}
	return i, nil
}

// pack writes a compressed layer to a file that is named after its digest.
func pack(ctx context.Context, dir string, l v1.Layer) (d v1.Descriptor, err error) {
	if d.MediaType, err = l.MediaType(); err != nil {
		return d, err
	}
	r, err := l.Compressed()
	if err != nil {
		return d, err
	}
	defer r.Close()
	f, err := os.CreateTemp(dir, "layer-*")
	if err != nil {
		return d, err
	}
	defer f.Close()
	sum := sha256.New()
	if d.Size, err = io.Copy(io.MultiWriter(f, sum), contextReader{ctx, r}); err != nil {
		return d, err
	}
	d.Digest = v1.Hash{Algorithm: "sha256", Hex: hex.EncodeToString(sum.Sum(nil))}
	if err := f.Close(); err != nil {
		return d, err
	}
	return d, os.Rename(f.Name(), blob(dir, d.Digest.String()))
}

// blob returns the path of the file for a digest.
func blob(dir, digest string) string { return filepath.Join(dir, hexOf(digest)) }

// hexOf is a digest without the name of its algorithm, which is always SHA-256 here.
func hexOf(digest string) string { return strings.TrimPrefix(digest, "sha256:") }

// contextReader is a reader that fails once its context is cancelled.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (s contextReader) Read(p []byte) (int, error) {
	if err := s.ctx.Err(); err != nil {
		return 0, err
	}
	return s.r.Read(p)
}

// checkNames rejects an archive in which an entry's name or link target points outside the archive.
func checkNames(ctx context.Context, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	for r := tar.NewReader(f); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%w: %w", ErrNoImage, err)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		to := h.Name
		switch h.Typeflag {
		case tar.TypeSymlink:
			to = path.Join(path.Dir(h.Name), h.Linkname)
			if path.IsAbs(h.Linkname) {
				to = h.Linkname
			}
		case tar.TypeLink:
			to = h.Linkname
		}
		for _, name := range []string{h.Name, to} {
			if !filepath.IsLocal(filepath.FromSlash(strings.TrimSuffix(name, "/"))) {
				return fmt.Errorf("its entry %q leads out of the archive", clip(h.Name))
			}
		}
	}
}

func clip(s string) string { return texts.Clip(s, 200) }
