package asset

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/asset/zipper"
)

// zipped writes a zip archive of an asset's source to a temporary file. The returned cleanup function removes that file.
func zipped(ctx context.Context, a assembly.Asset, tempDir string) (body io.ReadSeeker, size int64, cleanup func(), err error) {
	f, err := os.CreateTemp(tempDir, "slipway-asset-*.zip")
	if err != nil {
		// Don't wrap the error. Callers would mistake a missing temporary directory for an asset whose files are missing.
		return nil, 0, nil, fmt.Errorf("zipping it: %v", err) //nolint:errorlint // the error must not match fs.ErrNotExist
	}
	cleanup = func() {
		f.Close()
		os.Remove(f.Name())
	}
	if err = writeZip(ctx, f, a); err == nil {
		size, err = f.Seek(0, io.SeekEnd)
	}
	if err != nil {
		cleanup()
		// A file that vanishes while it is archived must not be mistaken for a missing source.
		if errors.Is(err, fs.ErrNotExist) {
			return nil, 0, nil, fmt.Errorf("zipping it: %v", err) //nolint:errorlint // the error must not match fs.ErrNotExist
		}
		return nil, 0, nil, fmt.Errorf("zipping it: %w", err)
	}
	return f, size, cleanup, nil
}

// writeZip writes a source as a zip archive. The contents of a directory go at the root of the archive. A single file is stored under its
// own name. Entries are sorted by path. Symbolic links are replaced by their targets. Empty directories, dangling links, sockets and pipes
// are omitted. A test in cli/e2e/everyday compares the result with the CDK CLI's archive. The CDK CLI preserves local file
// permissions, but writeZip normalizes them so that the same content always produces the same bytes (see PortableMode).
func writeZip(ctx context.Context, w io.Writer, a assembly.Asset) error {
	files, err := Files(a)
	if err != nil {
		return err
	}
	return writeZipOf(ctx, w, files, copyFile)
}

// writeZipOf writes a zip archive of files whose content the function "read" provides.
func writeZipOf(ctx context.Context, w io.Writer, files []File, read Copy) error {
	entries := make([]zipper.File, len(files))
	for i, f := range files {
		entries[i] = zipper.File{Name: f.Name, Mode: PortableMode(f.Mode), Copy: func(w io.Writer) error { return read(ctx, w, f.Path) }}
	}
	err := zipper.Write(ctx, w, entries)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%v", err) //nolint:errorlint // not wrapped, because callers would take fs.ErrNotExist to mean that the asset's whole source is missing
	}
	return err
}

// copyFile is the Copy function for files on the disk.
func copyFile(_ context.Context, w io.Writer, path string) error {
	r, err := os.Open(path)
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = io.Copy(w, r)
	return err
}

// PortableMode reduces a file's mode to whether it is executable. The other bits depend on the umask of the machine that checked out the
// app.
func PortableMode(mode fs.FileMode) fs.FileMode {
	if mode&0o111 != 0 {
		return 0o755
	}
	return 0o644
}
