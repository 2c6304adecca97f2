package admission

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/image"
	"github.com/slipway-cdk/slipway/pkg/controlplane/upload"
)

// maxDocument is the size limit in bytes for an image's manifest or configuration. Registries accept manifests of up to 4 MiB.
const maxDocument = 4 << 20

// images reads the container images of a request, either from its archive or from the layers that the caller uploaded separately. Layers
// are streamed to the registry and never stored.
type images struct {
	source *source
	// tempDir is the directory for unpacking an image that was uploaded as a tar file. "" means the system's default.
	tempDir string
}

var _ image.Source = images{}

// Image implements image.Source.
func (s images) Image(ctx context.Context, a assembly.Asset) (*image.Image, error) {
	if digest := s.source.images[a.ID]; digest != "" {
		return s.fromLayers(ctx, digest)
	}
	arch, err := s.source.open(ctx)
	if err != nil {
		return nil, err
	}
	i, err := image.FromLayout(arch.reader.FS(), a.ID, func(_ context.Context, l image.Layer) (io.ReadCloser, error) {
		r, w := io.Pipe()
		go func() {
			_, err := arch.reader.Copy(w, image.LayoutBlob(l.Digest))
			w.CloseWithError(err)
		}()
		return r, nil
	})
	if !errors.Is(err, fs.ErrNotExist) || a.Path == "" {
		return i, arch.rootCause(err)
	}
	f, err := os.CreateTemp(s.tempDir, "slipway-image-*.tar")
	if err != nil {
		return nil, fmt.Errorf("creating temporary storage for it: %w", err)
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if _, err := arch.reader.Copy(f, a.Path); err != nil {
		return nil, arch.rootCause(err)
	}
	return image.FromArchive(ctx, f.Name(), s.tempDir)
}

// fromLayers reads an image whose manifest and layers were uploaded separately, below the caller's prefix.
func (s images) fromLayers(ctx context.Context, digest string) (*image.Image, error) {
	from, ok := parseUploadKey(s.source.from.Key)
	if !ok || from.who.Principal == "" {
		return nil, errors.New("it is not under a caller's prefix")
	}
	open := func(ctx context.Context, digest string) (*upload.Object, error) {
		return s.source.admitter.openObject(ctx, upload.Ref{Key: LayerKey(from.who.Principal, digest)})
	}
	document := func(digest string) ([]byte, error) {
		object, err := open(ctx, digest)
		if err != nil {
			return nil, err
		}
		if object.Size > maxDocument {
			return nil, fmt.Errorf("its document %s has %d bytes, and the limit is %d", digest, object.Size, maxDocument)
		}
		return io.ReadAll(io.NewSectionReader(object, 0, object.Size))
	}
	return image.FromDigest(digest, document, func(ctx context.Context, l image.Layer) (io.ReadCloser, error) {
		object, err := open(ctx, l.Digest)
		if err != nil {
			return nil, err
		}
		return io.NopCloser(io.NewSectionReader(object, 0, object.Size)), nil
	})
}
