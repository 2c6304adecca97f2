package asset

import (
	"context"
	"fmt"
	"io"
	"os"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// MissingSource says what happens to an asset whose source is not on the disk.
type MissingSource string

// The values of MissingSource.
const (
	// RefuseMissing treats a missing source as an error. It is the default.
	RefuseMissing MissingSource = ""
	// SkipMissing skips an asset whose files are missing, and says so in the Outcome. Use it with --local, whose simulated AWS never reads
	// assets.
	SkipMissing MissingSource = "skip"
)

// Source provides the files of assets when those files are not on the local disk. Implementations must be safe for concurrent use.
type Source interface {
	// Files lists the files of the asset at the given path, sorted by name. It also returns a function that reads a file, given its
	// File.Path. File.Name is relative to the asset's path, or is the base name if the asset is a single file. If there are no files, the
	// error wraps fs.ErrNotExist.
	Files(ctx context.Context, path string) ([]File, Copy, error)
}

// Copy writes the content of a file to w. After an error, the caller must discard what was written.
type Copy func(ctx context.Context, w io.Writer, path string) error

// fetch returns the body to upload for an asset whose files come from p.Source instead of the disk. It writes the whole body to a temporary
// file first, so that corrupted content is noticed before anything is uploaded.
func (p *Publisher) fetch(ctx context.Context, a assembly.Asset) (body io.ReadSeeker, size int64, cleanup func(), err error) {
	files, read, err := p.Source.Files(ctx, a.Path)
	if err != nil {
		return nil, 0, nil, fmt.Errorf("reading its source: %w", err)
	}
	if a.Packaging != "zip" && (len(files) != 1 || files[0].Path != a.Path) {
		return nil, 0, nil, notAFile(a)
	}
	f, err := os.CreateTemp(p.TempDir, "slipway-asset-*")
	if err != nil {
		return nil, 0, nil, fmt.Errorf("creating temporary storage for it: %v", err) //nolint:errorlint // not wrapped, because callers would take fs.ErrNotExist to mean that the asset's source is missing
	}
	cleanup = func() {
		f.Close()
		os.Remove(f.Name())
	}
	if a.Packaging == "zip" {
		err = writeZipOf(ctx, f, files, read)
	} else {
		err = read(ctx, f, files[0].Path)
	}
	if err == nil {
		size, err = f.Seek(0, io.SeekEnd)
	}
	if err != nil {
		cleanup()
		return nil, 0, nil, fmt.Errorf("reading its source: %w", err)
	}
	return f, size, cleanup, nil
}

func notAFile(a assembly.Asset) error {
	return diag.Diagnostics{{
		Severity: diag.Error,
		Code:     "asset_unusable",
		Summary:  "the asset " + label(a) + " cannot be published",
		Detail:   "its packaging is file, and " + a.Path + " is not a file",
		Next:     "Synthesize the app again.",
	}}
}
