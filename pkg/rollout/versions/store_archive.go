package versions

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

// partSize is the size in bytes of each part into which an archive is split, before encryption.
const partSize = 8 << 20

// pack builds an archive and passes each part to the flush callback. The add callback writes the archive's entries.
func pack(add func(*tar.Writer) error, flush func(part []byte) error) error {
	parts := &splitter{flush: flush}
	compressed, _ := gzip.NewWriterLevel(parts, gzip.BestSpeed) // NewWriterLevel fails only for an invalid compression level
	archive := tar.NewWriter(compressed)
	err := add(archive)
	for _, w := range []io.Closer{archive, compressed, parts} {
		if err == nil {
			err = w.Close()
		}
	}
	return err
}

// addDocuments adds the manifests and templates of an assembly, including those of nested stacks. Equal assemblies give equal archives.
func addDocuments(w *tar.Writer, asm *assembly.Assembly) error {
	paths := map[string]bool{}
	for _, file := range asm.Documents() {
		paths[file] = true
	}
	for _, s := range asm.Stacks {
		findNested(asm, s, s.NestedTemplates, paths)
	}
	for _, file := range slices.Sorted(maps.Keys(paths)) {
		name, err := asm.Rel(file)
		if err != nil {
			return err
		}
		body, err := asm.ReadFile(file)
		if err != nil {
			return err
		}
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(body))}); err != nil {
			return err
		}
		if _, err := w.Write(body); err != nil {
			return err
		}
	}
	return nil
}

// findNested recursively finds nested stack templates and records them in paths. It skips an unreadable template, because the deploy will
// report that error.
func findNested(asm *assembly.Assembly, s *assembly.Stack, templates map[string]string, paths map[string]bool) {
	for _, file := range templates {
		if paths[file] {
			continue
		}
		if body, err := asm.ReadTemplate(file); err == nil {
			paths[file] = true
			inner, _ := asm.Nested(s, file, body)
			findNested(asm, s, inner, paths)
		}
	}
}

// unpack extracts an archive into dir, and never writes outside dir. The next callback returns the archive's parts one by one, and then
// io.EOF.
func unpack(dir string, next func() ([]byte, error)) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close() //nolint:errcheck // The error can be ignored: each extracted file is closed earlier, so no write error is lost.
	compressed, err := gzip.NewReader(&joiner{next: next})
	if err != nil {
		return err
	}
	for archive := tar.NewReader(compressed); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = unpackEntry(root, h, archive)
		}
		if err != nil {
			return err
		}
	}
}

func unpackEntry(root *os.Root, h *tar.Header, content io.Reader) error {
	name := filepath.FromSlash(path.Clean(h.Name))
	if h.Typeflag == tar.TypeDir {
		return root.MkdirAll(name, 0o777)
	}
	if err := root.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		return err
	}
	if h.Typeflag == tar.TypeSymlink {
		return root.Symlink(h.Linkname, name)
	}
	f, err := root.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o666|h.FileInfo().Mode().Perm()) // the same file mode that os.CopyFS uses
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Close())
}

// splitter is a writer that cuts a stream into parts of partSize bytes.
type splitter struct {
	flush func(part []byte) error
	part  []byte
}

func (s *splitter) Write(p []byte) (int, error) {
	for s.part = append(s.part, p...); len(s.part) > partSize; s.part = s.part[partSize:] {
		if err := s.flush(s.part[:partSize]); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// Close flushes the last part.
func (s *splitter) Close() error { return s.flush(s.part) }

// joiner is a reader that concatenates parts. It calls its next function for each part, until the function returns io.EOF.
type joiner struct {
	next func() ([]byte, error)
	part []byte
}

var _ io.Reader = (*joiner)(nil)

func (j *joiner) Read(p []byte) (n int, err error) {
	if len(j.part) == 0 {
		j.part, err = j.next()
	}
	n = copy(p, j.part)
	j.part = j.part[n:]
	return n, err
}
