package asset

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/slipway-cdk/slipway/pkg/asset/zipper"
)

// zipped writes a zip archive of source to a temporary file. The returned cleanup function removes that file.
func zipped(ctx context.Context, source, tempDir string) (body io.ReadSeeker, size int64, cleanup func(), err error) {
	f, err := os.CreateTemp(tempDir, "slipway-asset-*.zip")
	if err != nil {
		// Don't wrap the error. Callers would mistake a missing temporary directory for an asset whose files are missing.
		return nil, 0, nil, fmt.Errorf("zipping it: %v", err) //nolint:errorlint // the error must not match fs.ErrNotExist
	}
	cleanup = func() {
		f.Close()
		os.Remove(f.Name())
	}
	if err = writeZip(ctx, f, source); err == nil {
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

// writeZip writes source as a zip archive. The contents of a directory go at the root of the archive. A single file is stored under its
// own name. Entries are sorted by path. Symbolic links are replaced by their targets. Empty directories, dangling links, sockets and pipes
// are omitted. A test in cli/internal/everyday compares the result with the CDK CLI's archive. The CDK CLI preserves local file
// permissions, but writeZip normalizes them so that the same content always produces the same bytes (see PortableMode).
func writeZip(ctx context.Context, w io.Writer, source string) error {
	files, err := Files(source)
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

// File is one file of an asset.
type File struct {
	// Name is the file's slash-separated path within the asset's directory. If the asset is a single file, it is the base name.
	Name string
	Path string // the path from which the file is read
	Mode fs.FileMode
}

// Files returns the files that an asset's source holds, sorted by name. Symbolic links are followed.
func Files(source string) ([]File, error) {
	var files []File
	err := eachFile(source, func(f File, _ int64) error {
		files = append(files, f)
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return files, nil
}

// eachFile calls visit with each file of an asset's source and its size. It stops at the first error.
func eachFile(source string, visit func(f File, size int64) error) error {
	info, err := os.Stat(source)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return visit(File{Name: filepath.Base(source), Path: source, Mode: info.Mode()}, info.Size())
	}
	return walk(source, "", nil, visit)
}

// walk visits the files of a directory tree, following symbolic links. The "above" parameter holds the real paths of the parent
// directories, and is used to detect cycles.
func walk(dir, prefix string, above []string, visit func(File, int64) error) error {
	realPath, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return err
	}
	if slices.Contains(above, realPath) {
		return fmt.Errorf("the symbolic link %s leads back to a directory above it", dir)
	}
	above = append(above[:len(above):len(above)], realPath)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		info, err := os.Stat(path)
		switch {
		case err != nil && e.Type()&fs.ModeSymlink != 0 && dangles(err):
			continue
		case err != nil:
			return err
		case info.IsDir():
			if err := walk(path, prefix+e.Name()+"/", above, visit); err != nil {
				return err
			}
		case info.Mode().IsRegular():
			if err := visit(File{Name: prefix + e.Name(), Path: path, Mode: info.Mode()}, info.Size()); err != nil {
				return err
			}
		}
	}
	return nil
}

// dangles reports whether the error of following a symbolic link means that the link has no target.
func dangles(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ELOOP)
}

// PortableMode reduces a file's mode to whether it is executable. The other bits depend on the umask of the machine that checked out the
// app.
func PortableMode(mode fs.FileMode) fs.FileMode {
	if mode&0o111 != 0 {
		return 0o755
	}
	return 0o644
}
