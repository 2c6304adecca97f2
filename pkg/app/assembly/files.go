package assembly

import (
	"io/fs"
	"os"
	"path/filepath"

	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
)

// files reads the files of an assembly by their absolute paths. The zero value reads the disk.
type files struct {
	// fsys, if set, is read instead of the disk.
	fsys fs.FS
	// root is the absolute path that stands for the top directory of fsys.
	root string
}

// fsRoot is the virtual directory of an assembly that is read from an fs.FS.
const fsRoot = string(filepath.Separator) + "assembly"

// ReadFS is like Read, but reads from an fs.FS. The paths in the result begin with Assembly.Dir, a made-up directory that is not on disk.
// Assembly.Rel converts such a path to a name in fsys.
func ReadFS(fsys fs.FS) (*Assembly, error) {
	return read(fsRoot, files{fsys: fsys, root: fsRoot}, false)
}

// ReadPartialFS is to ReadFS what ReadPartial is to Read.
func ReadPartialFS(fsys fs.FS) (*Assembly, error) {
	return read(fsRoot, files{fsys: fsys, root: fsRoot}, true)
}

// Rel returns a path relative to the assembly's Dir, with forward slashes.
func (a *Assembly) Rel(path string) (string, error) {
	rel, err := filepath.Rel(a.Dir, path)
	return filepath.ToSlash(rel), err
}

// ReadFile reads a file of the assembly by its absolute path. It reads from the disk, or from the fs.FS that the assembly came from.
func (a *Assembly) ReadFile(path string) ([]byte, error) { return a.files.read(path, limits.Document) }

// read reads a file of at most limit bytes.
func (f files) read(path string, limit int64) ([]byte, error) {
	if f.fsys == nil {
		return input.File(path, limit)
	}
	name, err := f.name(path)
	if err != nil {
		return nil, err
	}
	if info, err := fs.Stat(f.fsys, name); err == nil {
		if err := input.Size(info.Size(), limit); err != nil {
			return nil, err
		}
	}
	return fs.ReadFile(f.fsys, name)
}

// stat returns an error if a file or directory is missing or inaccessible.
func (f files) stat(path string) error {
	if f.fsys == nil {
		_, err := os.Stat(path)
		return err
	}
	name, err := f.name(path)
	if err != nil {
		return err
	}
	_, err = fs.Stat(f.fsys, name)
	return err
}

func (f files) name(path string) (string, error) {
	rel, err := filepath.Rel(f.root, path)
	if err != nil {
		return "", err
	}
	return filepath.ToSlash(rel), nil
}

// Documents returns the absolute paths of the assembly's manifests, templates, metadata files and file of moves, in the order in which they
// were read. It excludes the templates of nested stacks and the sources of assets.
func (a *Assembly) Documents() []string { return append([]string(nil), a.documents...) }
