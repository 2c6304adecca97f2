package asset

import (
	"archive/zip"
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
	"time"
)

// zipTime is the modification time of every entry, so that the same content always produces the same bytes. It is the earliest time that
// the zip format supports. The CDK CLI uses the same value.
var zipTime = time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)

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
	z := zip.NewWriter(w)
	for _, f := range files {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := addFile(z, f); err != nil {
			return err
		}
	}
	return z.Close()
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
	info, err := os.Stat(source)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []File{{Name: filepath.Base(source), Path: source, Mode: info.Mode()}}, nil
	}
	var files []File
	if err := walk(source, "", nil, &files); err != nil {
		return nil, err
	}
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return files, nil
}

// walk collects the files of a directory tree, following symbolic links. The "above" parameter holds the real paths of the parent
// directories, and is used to detect cycles.
func walk(dir, prefix string, above []string, files *[]File) error {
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
			if err := walk(path, prefix+e.Name()+"/", above, files); err != nil {
				return err
			}
		case info.Mode().IsRegular():
			*files = append(*files, File{Name: prefix + e.Name(), Path: path, Mode: info.Mode()})
		}
	}
	return nil
}

// dangles reports whether the error of following a symbolic link means that the link has no target.
func dangles(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ELOOP)
}

func addFile(z *zip.Writer, f File) error {
	w, err := entry(z, f.Name, f.Mode)
	if err != nil {
		return err
	}
	r, err := os.Open(f.Path)
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = io.Copy(w, r)
	return err
}

// entry adds a file header to a zip archive, and returns the writer for the file's content.
func entry(z *zip.Writer, name string, mode fs.FileMode) (io.Writer, error) {
	h := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: zipTime}
	h.SetMode(PortableMode(mode))
	return z.CreateHeader(h)
}

// PortableMode reduces a file's mode to whether it is executable. The other bits depend on the umask of the machine that checked out the
// app.
func PortableMode(mode fs.FileMode) fs.FileMode {
	if mode&0o111 != 0 {
		return 0o755
	}
	return 0o644
}
