package image

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
)

// maxLinks is the longest chain of links that is followed in an archive.
const maxLinks = 8

// tarFile gives concurrent access to the files of a tar archive without extracting them.
type tarFile struct {
	file *os.File
	// temporary is true if file is the decompressed copy of an archive.
	temporary bool
	// files and links are keyed by clean names. A link's value is the name of its target.
	files map[string]extent
	links map[string]string
}

// extent is the position of a file's content in an archive.
type extent struct{ offset, size int64 }

// openTar opens an archive. A compressed one is first decompressed into dir. It rejects an archive in which an entry's name or link target
// points outside the archive.
func openTar(ctx context.Context, file, dir string) (*tarFile, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	t := &tarFile{file: f, files: map[string]extent{}, links: map[string]string{}}
	if format := compressionOf(f); format != uncompressed {
		defer f.Close()
		if t.file, err = os.CreateTemp(dir, "archive-*"); err != nil {
			return nil, fmt.Errorf("creating temporary storage for it: %w", err)
		}
		t.temporary = true
		if err := format.decompress(t.file, contextReader{ctx, f}); err != nil {
			t.close()
			return nil, fmt.Errorf("decompressing it: %w", err)
		}
	}
	if err := t.list(ctx); err != nil {
		t.close()
		return nil, err
	}
	return t, nil
}

func (t *tarFile) close() {
	t.file.Close()
	if t.temporary {
		os.Remove(t.file.Name())
	}
}

func (t *tarFile) list(ctx context.Context) error {
	if _, err := t.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	for r := tar.NewReader(t.file); ; {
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
		name := path.Clean(h.Name)
		target := name
		switch h.Typeflag {
		case tar.TypeSymlink:
			target = path.Join(path.Dir(name), h.Linkname)
			if path.IsAbs(h.Linkname) {
				target = h.Linkname
			}
			t.links[name] = target
		case tar.TypeLink:
			target = path.Clean(h.Linkname)
			t.links[name] = target
		case tar.TypeReg:
			offset, err := t.file.Seek(0, io.SeekCurrent) // tar.Reader does not read ahead
			if err != nil {
				return err
			}
			t.files[name] = extent{offset, h.Size}
		}
		if !filepath.IsLocal(filepath.FromSlash(name)) || !filepath.IsLocal(filepath.FromSlash(target)) {
			return fmt.Errorf("its entry %q leads out of the archive", clip(h.Name))
		}
	}
}

// missingFile is the error for a file that an archive names and does not contain. It does not match fs.ErrNotExist, which would mean that
// the archive itself is missing.
type missingFile struct{ name string }

func (e missingFile) Error() string { return fmt.Sprintf("it lacks the file %q", clip(e.name)) }

// find returns the position of a file, following links.
func (t *tarFile) find(name string) (extent, error) {
	at := path.Clean(name)
	for range maxLinks {
		if e, ok := t.files[at]; ok {
			return e, nil
		}
		at = t.links[at]
	}
	return extent{}, missingFile{name}
}

func (t *tarFile) open(e extent) *io.SectionReader {
	return io.NewSectionReader(t.file, e.offset, e.size)
}

// read returns the content of a JSON document.
func (t *tarFile) read(name string) ([]byte, error) {
	e, err := t.find(name)
	if err != nil {
		return nil, err
	}
	if e.size > maxDocument {
		return nil, fmt.Errorf("its document %q has %d bytes, and the limit is %d", clip(name), e.size, maxDocument)
	}
	return io.ReadAll(t.open(e))
}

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
